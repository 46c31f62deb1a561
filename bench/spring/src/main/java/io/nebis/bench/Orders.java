// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import io.nebis.spring.Idempotent;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The same transaction with one INSERT, under each kind of protection. */
public class Orders {
    public record Order(String number, long userId, String sku, int quantity) {
    }

    public record Receipt(String number, String sku, int quantity, long cents) {
    }

    private final JdbcTemplate jdbc;

    public Orders(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @Transactional
    public Receipt unprotected(Order order) {
        return insert(order);
    }

    @HandWrittenAspect.Protected(bizType = "byHand", keyExpression = "#order.number")
    @Transactional
    public Receipt byHand(Order order) {
        return insert(order);
    }

    @Idempotent(bizType = "starter", keyExpression = "#order.number")
    @Transactional
    public Receipt starter(Order order) {
        return insert(order);
    }

    @Idempotent(bizType = "oneCommit", keyExpression = "#order.number", settings = "claim=inside")
    @Transactional
    public Receipt oneCommit(Order order) {
        return insert(order);
    }

    /** The configuration turns this operation's local cache off. */
    @Idempotent(bizType = "uncached", keyExpression = "#order.number")
    @Transactional
    public Receipt starterUncached(Order order) {
        return insert(order);
    }

    /** It has no local cache and names Redis as its cache, so Redis answers its duplicates. */
    @Idempotent(bizType = "withRedis", keyExpression = "#order.number")
    @Transactional
    public Receipt starterWithRedis(Order order) {
        return insert(order);
    }

    /** It has neither a local cache nor Redis, so the database answers its duplicates. */
    @Idempotent(bizType = "withoutRedis", keyExpression = "#order.number")
    @Transactional
    public Receipt starterWithoutRedis(Order order) {
        return insert(order);
    }

    private Receipt insert(Order order) {
        long cents = 450L * order.quantity();
        jdbc.update("INSERT INTO bench_orders (number, user_id, sku, cents) VALUES (?, ?, ?, ?)",
                order.number(), order.userId(), order.sku(), cents);
        return new Receipt(order.number(), order.sku(), order.quantity(), cents);
    }
}
