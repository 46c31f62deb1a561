// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import org.springframework.stereotype.Service;

/** The step that sends the goods. */
@Service
public class Shipper {
    private final Partners partners;

    Shipper(Partners partners) {
        this.partners = partners;
    }

    @IdempotentStep(value = "ship", effects = Effects.EXTERNAL, outcomeResolver = "partners")
    public String ship(Cart cart) {
        return partners.send("ship", cart);
    }
}
