// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.Messages;
import io.nebis.example.guide.Shop.Order;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.IdempotentStep.Extent;
import io.nebis.spring.IdempotentStep.Kind;
import java.time.Instant;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;

/** The snippets about the options of a step. */
class Steps {
    @Autowired private Messages mail;
    @Autowired private Cards cards;
    @Autowired private Carrier carrier;
    @Autowired private Bank bank;

    record Parcel(String id) { }

    record Label(String number) { }

    interface Cards {
        String charge(long orderId, long amount, Instant time);

        void refund(long orderId);

        void returnCoupon(long orderId);
    }

    interface Bank {
        String transfer(String reference, long cents);

        Optional<String> find(String reference);
    }

    interface Carrier {
        Label send(Parcel parcel);
    }

    // [resolver]
    @IdempotentStep(value = "transfer", effects = Effects.EXTERNAL, outcomeResolver = "findTransfer")
    public String transfer(long cents) {
        return bank.transfer(IdempotentContext.current().providerKey(), cents);
    }

    @Bean
    static IdempotentOutcomeResolver findTransfer(Bank bank) {
        return question -> bank.find(question.providerKey()).map(Finding::happened).orElse(Finding.unknown());
    }
    // [/resolver]

    @IdempotentStep(value = "mail", effects = Effects.EXTERNAL, kind = Kind.OPTIONAL)
    public void sendReceipt(Order order) {
        mail.send(order);
    }

    @IdempotentStep(value = "refund", effects = Effects.EXTERNAL, undoes = "charge", extent = Extent.WHOLE)
    public void refund(Order order) {
        cards.refund(order.id());
    }

    @IdempotentStep(value = "coupon", effects = Effects.EXTERNAL, undoes = "charge", extent = Extent.PART)
    public void returnCoupon(Order order) {
        cards.returnCoupon(order.id());
    }

    @IdempotentStep(value = "charge", effects = Effects.EXTERNAL, arguments = {"#order.id", "#amount"})
    public String charge(Order order, long amount, Instant now) {
        return cards.charge(order.id(), amount, now);
    }

    @IdempotentStep(value = "ship", effects = Effects.EXTERNAL, item = "#parcel.id")
    public Label ship(Parcel parcel) {
        return carrier.send(parcel);
    }
}
