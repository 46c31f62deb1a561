// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.chain;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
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

/** The middle service. After a crash, the retry replays a finished payment or sends it again with the same key. */
@RestController
@EnableAutoConfiguration
@Import({Ledger.class, Orders.Steps.class})
public class Orders {
    private final Steps steps;

    static class Steps {
        private final Ledger ledger;
        private final RestClient payments;

        Steps(Ledger ledger, RestClient.Builder builder) {
            this.ledger = ledger;
            payments = builder.baseUrl("http://payments").build();
        }

        // [pay]
        @IdempotentStep(value = "pay", effects = Effects.EXTERNAL, settings = "on-unknown=retry")
        public Receipt pay(Cart cart) {
            return payments.post().uri("/payments").body(cart).retrieve().body(Receipt.class);
        }
        // [/pay]

        @Transactional
        @IdempotentStep(value = "save", effects = Effects.DATABASE)
        public String save(Cart cart) {
            String row = ledger.write("orders", cart);
            ledger.takeFromStock(cart);
            return row;
        }
    }

    Orders(Steps steps) {
        this.steps = steps;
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
    @Idempotent(bizType = "createOrder", keyFromHeader = "Idempotency-Key", steps = {"pay", "save"})
    public Receipt create(@RequestBody Cart cart) {
        Receipt paid = steps.pay(cart);
        return paid.with("orders", steps.save(cart));
    }
}
