// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import io.nebis.bench.Orders.Order;
import io.nebis.bench.Orders.Receipt;
import io.nebis.spring.Idempotent;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/** The same transaction behind HTTP, with the client's own key. */
@RestController
public class OrderController {
    private final Orders orders;

    public OrderController(Orders orders) {
        this.orders = orders;
    }

    @PostMapping("/by-hand")
    @HandWrittenAspect.Protected(bizType = "httpByHand", keyExpression = "#key")
    @Transactional
    public Receipt byHand(@RequestHeader("Idempotency-Key") String key, @RequestBody Order order) {
        return orders.unprotected(order);
    }

    @PostMapping("/starter")
    @Idempotent(bizType = "http", keyFromHeader = "Idempotency-Key", effects = "database")
    @Transactional
    public Receipt starter(@RequestBody Order order) {
        return orders.unprotected(order);
    }

    /** The usual layout: only the service is transactional. */
    @PostMapping("/layered")
    @Idempotent(bizType = "layered", keyFromHeader = "Idempotency-Key", effects = "database")
    public Receipt layered(@RequestBody Order order) {
        return orders.unprotected(order);
    }
}
