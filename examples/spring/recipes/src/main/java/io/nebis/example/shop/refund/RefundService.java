// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.refund;

import io.nebis.example.shop.payment.Declined;
import io.nebis.example.shop.payment.PaymentService;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Scope;
import org.springframework.stereotype.Service;

@Service
class RefundService {
    private final RefundLedger ledger;
    private final PaymentService payments;

    RefundService(RefundLedger ledger, PaymentService payments) {
        this.ledger = ledger;
        this.payments = payments;
    }

    // [refund]
    @Idempotent(bizType = "refund", keyExpression = "#refund.number", scope = Scope.PUBLIC,
            recordExpireHours = 365 * 24, steps = {"reserve", "payBack", "release"}, onAbandoned = "resume")
    public String refund(Refund refund) {
        String paymentId = ledger.reserve(refund);
        try {
            return payments.payBack(paymentId, refund.cents());
        } catch (Declined declined) {
            ledger.release(refund);
            throw declined;
        }
    }
    // [/refund]
}
