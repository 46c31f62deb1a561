// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.refund;

import io.nebis.example.shop.common.ShopException;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Keeps the sum of an order's refunds within its payment. */
@Service
class RefundLedger {
    private final RefundMapper mapper;

    RefundLedger(RefundMapper mapper) {
        this.mapper = mapper;
    }

    // [steps]
    @Transactional
    @IdempotentStep(value = "reserve", effects = Effects.DATABASE)
    public String reserve(Refund refund) {
        if (mapper.addRefunded(refund) == 0) { // WHERE refunded + #{cents} <= cents
            throw new ShopException(422, "The refund exceeds the payment.");
        }
        return mapper.paymentId(refund.orderId());
    }

    @Transactional
    @IdempotentStep(value = "release", effects = Effects.DATABASE, undoes = "reserve")
    public void release(Refund refund) {
        mapper.subtractRefunded(refund);
    }
    // [/steps]
}
