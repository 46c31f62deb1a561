// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import io.nebis.example.shop.payment.PaymentService;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import java.util.UUID;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class CheckoutService {
    private final OrderMapper orders;
    private final Prices prices;
    private final PaymentService payments;

    CheckoutService(OrderMapper orders, Prices prices, PaymentService payments) {
        this.orders = orders;
        this.prices = prices;
        this.payments = payments;
    }

    // [place]
    @Transactional
    @Idempotent(bizType = "placeOrder", effects = Effects.DATABASE, keyFromHeader = "Idempotency-Key",
            steps = {"price", "charge"}, onAbandoned = "resume")
    public Order place(String userId, Cart cart) {
        Order order = new Order(UUID.randomUUID().toString(), prices.of(cart.sku()));
        orders.insert(order, userId, cart.sku());
        String paymentId = payments.charge(cart.cardId(), order.cents());
        orders.confirm(order.id(), paymentId);
        return order;
    }
    // [/place]
}
