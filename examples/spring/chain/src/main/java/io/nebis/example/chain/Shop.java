// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.chain;

import feign.DefaultRetryer;
import feign.Retryer;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The first service. It calls the order service through OpenFeign, and retries while that is down. */
@RestController
@EnableAutoConfiguration
@EnableFeignClients
@Import({Ledger.class, Shop.Steps.class})
public class Shop {
    private final Steps steps;

    @FeignClient("orders")
    interface OrderClient {
        @PostMapping("/orders")
        Receipt create(@RequestBody Cart cart);
    }

    static class Steps {
        private final Ledger ledger;
        private final OrderClient orders;

        Steps(Ledger ledger, OrderClient orders) {
            this.ledger = ledger;
            this.orders = orders;
        }

        @IdempotentStep(value = "order", effects = Effects.EXTERNAL, settings = "on-unknown=retry")
        public Receipt order(Cart cart) {
            return orders.create(cart);
        }

        @Transactional
        @IdempotentStep(value = "save", effects = Effects.DATABASE)
        public String save(Cart cart) {
            return ledger.write("shop", cart);
        }
    }

    Shop(Steps steps) {
        this.steps = steps;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    @Bean
    static Retryer retryer() {
        return new DefaultRetryer(100, 1000, 180);
    }

    @PostMapping("/checkout")
    @Idempotent(bizType = "checkout", keyFromHeader = "Idempotency-Key", steps = {"order", "save"})
    public Receipt checkout(@RequestBody Cart cart) {
        Receipt ordered = steps.order(cart);
        return ordered.with("shop", steps.save(cart));
    }
}
