// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.Messages;
import io.nebis.example.guide.Shop.Order;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.IdempotentStep.Extent;
import io.nebis.spring.IdempotentStep.Kind;
import java.time.Instant;
import org.springframework.beans.factory.annotation.Autowired;

/** The snippets about the options of a step. */
class Steps {
    @Autowired private Messages mail;
    @Autowired private Cards cards;
    @Autowired private Carrier carrier;

    record Parcel(String id) { }

    record Label(String number) { }

    interface Cards {
        String charge(long orderId, long amount, Instant time);

        void refund(long orderId);

        void returnCoupon(long orderId);
    }

    interface Carrier {
        Label send(Parcel parcel);
    }

    // [optional]
    @IdempotentStep(value = "mail", effects = Effects.EXTERNAL, kind = Kind.OPTIONAL)
    public void sendReceipt(Order order) {
        mail.send(order);
    }
    // [/optional]

    // [extent]
    @IdempotentStep(value = "refund", effects = Effects.EXTERNAL, undoes = "charge", extent = Extent.WHOLE)
    public void refund(Order order) {
        cards.refund(order.id());
    }

    @IdempotentStep(value = "coupon", effects = Effects.EXTERNAL, undoes = "charge", extent = Extent.PART)
    public void returnCoupon(Order order) {
        cards.returnCoupon(order.id());
    }
    // [/extent]

    // [arguments]
    @IdempotentStep(value = "charge", effects = Effects.EXTERNAL, arguments = {"#order.id", "#amount"})
    public String charge(Order order, long amount, Instant now) {
        return cards.charge(order.id(), amount, now);
    }
    // [/arguments]

    // [item]
    @IdempotentStep(value = "ship", effects = Effects.EXTERNAL, item = "#parcel.id")
    public Label ship(Parcel parcel) {
        return carrier.send(parcel);
    }
    // [/item]
}
