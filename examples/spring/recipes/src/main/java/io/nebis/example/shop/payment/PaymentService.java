// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.payment;

import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import org.springframework.stereotype.Service;

/** The steps that move money. Each returns the provider's id of the transfer. */
@Service
public class PaymentService {
    private final ProviderClient provider;
    private final CallLog calls;

    PaymentService(ProviderClient provider, CallLog calls) {
        this.provider = provider;
        this.calls = calls;
    }

    // [charge]
    @IdempotentStep(value = "charge", effects = Effects.EXTERNAL,
            finalExceptions = Declined.class, settings = "on-unknown=retry")
    public String charge(String cardId, long cents) {
        String key = IdempotentContext.current().providerKey();
        String paymentId = provider.charge(key, cardId, cents);
        calls.add(key, paymentId);
        return paymentId;
    }
    // [/charge]

    @IdempotentStep(value = "payBack", effects = Effects.EXTERNAL,
            finalExceptions = Declined.class, settings = "on-unknown=retry")
    public String payBack(String paymentId, long cents) {
        return provider.refund(IdempotentContext.current().providerKey(), paymentId, cents);
    }
}
