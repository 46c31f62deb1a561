// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import io.nebis.example.shop.common.ShopException;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import java.util.UUID;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class OrderService {
    private final OrderMapper mapper;

    OrderService(OrderMapper mapper) {
        this.mapper = mapper;
    }

    @Transactional
    @IdempotentStep(value = "create", effects = Effects.DATABASE)
    public Order create(String userId, Cart cart) {
        Long cents = mapper.price(cart.sku());
        if (cents == null) {
            throw new ShopException(404, "There is no such product.");
        }
        Order order = new Order(UUID.randomUUID().toString(), cents);
        mapper.insert(order, userId, cart.sku());
        return order;
    }

    @Transactional
    @IdempotentStep(value = "confirm", effects = Effects.DATABASE)
    public void confirm(String orderId, String paymentId) {
        mapper.confirm(orderId, paymentId);
    }

    // [cancel]
    @Transactional
    @IdempotentStep(value = "cancel", effects = Effects.DATABASE, undoes = "create")
    public void cancel(String orderId) {
        mapper.cancel(orderId);
    }
    // [/cancel]
}
