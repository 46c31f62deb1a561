// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.Idempotent;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** A request with three effects. */
@RestController
public class CheckoutController {
    private final Ledger ledger;
    private final Bank bank;
    private final Pauses pauses;

    /** The ids of the three effects. */
    public record Receipt(String reserve, String charge, String points) { }

    CheckoutController(Ledger ledger, Bank bank, Pauses pauses) {
        this.ledger = ledger;
        this.bank = bank;
        this.pauses = pauses;
    }

    @PostMapping("/checkout")
    @Idempotent(bizType = "checkout", keyFromHeader = "Idempotency-Key", businessFields = "order=#cart.order",
            steps = {"reserve", "charge", "points"})
    public Receipt checkout(@RequestBody Cart cart) {
        return new Receipt(pauses.around("reserve", () -> ledger.reserve(cart)),
                pauses.around("charge", () -> bank.charge(cart)),
                pauses.around("points", () -> ledger.grantPoints(cart)));
    }
}
