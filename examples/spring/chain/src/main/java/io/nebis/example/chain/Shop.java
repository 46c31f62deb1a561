// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.chain;

import feign.Retryer;
import io.nebis.spring.Idempotent;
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
@Import(Ledger.class)
public class Shop {
    private final Ledger ledger;
    private final OrderClient orders;

    @FeignClient("orders")
    interface OrderClient {
        @PostMapping("/orders")
        Receipt create(@RequestBody Cart cart);
    }

    Shop(Ledger ledger, OrderClient orders) {
        this.ledger = ledger;
        this.orders = orders;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    @Bean
    static Retryer retryer() {
        return new Retryer.Default(100, 1000, 180);
    }

    @PostMapping("/checkout")
    @Transactional
    @Idempotent(bizType = "checkout", effects = "database", keyFromHeader = "Idempotency-Key")
    public Receipt checkout(@RequestBody Cart cart) {
        String row = ledger.write("shop", cart);
        return orders.create(cart).with("shop", row);
    }
}
