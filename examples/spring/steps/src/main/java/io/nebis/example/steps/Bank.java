// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import org.springframework.stereotype.Service;

/** The steps that move money. */
@Service
public class Bank {
    private final Partners partners;

    Bank(Partners partners) {
        this.partners = partners;
    }

    // [charge]
    @IdempotentStep(value = "charge", effects = Effects.EXTERNAL, outcomeResolver = "partners",
            finalExceptions = CardDeclined.class)
    public String charge(Cart cart) {
        return partners.send("charge", cart);
    }
    // [/charge]

    @IdempotentStep(value = "second-bank", effects = Effects.EXTERNAL, outcomeResolver = "partners",
            finalExceptions = CardDeclined.class)
    public String chargeAtSecondBank(Cart cart) {
        return partners.send("second-bank", cart);
    }

    // [refund]
    @IdempotentStep(value = "refund", effects = Effects.EXTERNAL, outcomeResolver = "partners",
            undoes = {"charge", "second-bank"})
    public void refund(Cart cart) {
        partners.send("refund", cart);
    }
    // [/refund]
}
