// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.Idempotent;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Methods above a transaction that completes their request. */
@RestController
public class Checkout {
    @Autowired Orders orders;
    @Autowired Services services;
    @Autowired ObjectProvider<StringRedisTemplate> redis;

    /** The transactions that {@code commitsIn} names. */
    @Service
    public static class Orders {
        @Autowired Points points;
        @Autowired Services services;

        @Transactional
        public void place(String order, String mapper) {
            if ("JPA".equals(mapper)) {
                services.save(order);
            } else {
                points.grant(order);
            }
        }

        @Transactional
        public void run(Runnable work) {
            work.run();
        }
    }

    @PostMapping("/completed")
    @Idempotent(bizType = "completed", effects = "database", keyFromHeader = Shop.KEY, commitsIn = "Orders.place")
    public String completed(@RequestParam String order, @RequestParam(defaultValue = "JPA") String mapper) {
        orders.place(order, mapper);
        redis.ifAvailable(cache -> cache.delete("cart:" + order));
        return "placed";
    }

    @PostMapping("/evicts")
    @Idempotent(bizType = "evicts", effects = "database", keyFromHeader = Shop.KEY)
    public void evicts(@RequestParam String order) {
        services.save(order);
        redis.getObject().opsForValue().set("cart:" + order, "empty");
    }

    /** Runs {@link Services#BODY}. */
    @Idempotent(bizType = "completing", effects = "database", keyExpression = "#order", scope = "public",
            commitsIn = "Orders.run", retryableExceptions = QueryTimeoutException.class)
    public void run(String order) {
        Services.BODY.get().accept(order);
    }
}
