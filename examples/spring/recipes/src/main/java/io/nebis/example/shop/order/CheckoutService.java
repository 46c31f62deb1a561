// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import io.nebis.example.shop.payment.Declined;
import io.nebis.example.shop.payment.PaymentService;
import io.nebis.spring.Idempotent;
import org.springframework.stereotype.Service;

@Service
class CheckoutService {
    private final OrderService orders;
    private final PaymentService payments;

    CheckoutService(OrderService orders, PaymentService payments) {
        this.orders = orders;
        this.payments = payments;
    }

    // [place]
    @Idempotent(bizType = "placeOrder", keyFromHeader = "Idempotency-Key",
            steps = {"create", "charge", "confirm", "cancel"}, onAbandoned = "resume")
    public Order place(String userId, Cart cart) {
        Order order = orders.create(userId, cart);
        try {
            String paymentId = payments.charge(cart.cardId(), order.cents());
            orders.confirm(order.id(), paymentId);
            return order;
        } catch (Declined declined) {
            orders.cancel(order.id());
            throw declined;
        }
    }
    // [/place]
}
