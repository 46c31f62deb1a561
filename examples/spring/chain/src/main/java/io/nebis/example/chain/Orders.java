// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.chain;

import io.nebis.spring.Idempotent;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** The middle service. A crash rolls its transaction back, and the next attempt's payment is a replay. */
@RestController
@EnableAutoConfiguration
@Import(Ledger.class)
public class Orders {
    private final Ledger ledger;
    private final RestClient payments;

    Orders(Ledger ledger, RestClient.Builder builder) {
        this.ledger = ledger;
        payments = builder.baseUrl("http://payments").build();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Orders.class, arguments);
    }

    @Bean
    @LoadBalanced
    static RestClient.Builder loadBalancedBuilder() {
        return RestClient.builder();
    }

    @PostMapping("/orders")
    @Transactional
    @Idempotent(bizType = "createOrder", effects = "database", keyFromHeader = "Idempotency-Key")
    public Receipt create(@RequestBody Cart cart) {
        String row = ledger.write("orders", cart);
        Receipt paid = payments.post().uri("/payments").body(cart).retrieve().body(Receipt.class);
        ledger.takeFromStock(cart);
        return paid.with("orders", row);
    }
}
