// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.Order;
import io.nebis.example.guide.Shop.Receipt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentContext;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import reactor.core.publisher.Mono;

/** The snippets about WebFlux. */
class Reactive {
    @Autowired private ReactiveOrders orders;
    @Autowired private ReactiveBank bank;

    interface ReactiveOrders {
        Mono<Receipt> place(Order order);
    }

    interface ReactiveBank {
        Mono<Receipt> charge(String key);
    }

    // [order]
    @PostMapping("/orders")
    @Idempotent(bizType = "order", effects = Effects.DATABASE, keyFromHeader = "Idempotency-Key")
    public Mono<Receipt> order(@RequestBody Mono<Order> order) {
        return order.flatMap(orders::place);
    }
    // [/order]

    Mono<Receipt> charge() {
        // [context]
        return Mono.deferContextual(context -> bank.charge(context.get(IdempotentContext.class).providerKey()));
        // [/context]
    }
}
