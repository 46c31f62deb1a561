// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.chain;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The last service. */
@RestController
@EnableAutoConfiguration
@Import(Ledger.class)
public class Payments {
    private final Ledger ledger;

    Payments(Ledger ledger) {
        this.ledger = ledger;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Payments.class, arguments);
    }

    @PostMapping("/payments")
    @Transactional
    @Idempotent(bizType = "pay", effects = Effects.DATABASE, keyFromHeader = "Idempotency-Key")
    public Receipt pay(@RequestBody Cart cart) {
        String row = ledger.write("payments", cart);
        ledger.addRevenue(cart);
        return new Receipt(Map.of("payments", row));
    }
}
