// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentStep;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** The steps that write rows. Each commits together with its record. */
@Service
public class Ledger {
    private final JdbcTemplate jdbc;
    private final Pauses pauses;

    Ledger(JdbcTemplate jdbc, Pauses pauses) {
        this.jdbc = jdbc;
        this.pauses = pauses;
    }

    // [credit]
    @Transactional
    @IdempotentStep(value = "credit", effects = Effects.DATABASE)
    public String credit(Cart cart) {
        return write("credit", cart);
    }
    // [/credit]

    @Transactional
    @IdempotentStep(value = "reserve", effects = Effects.DATABASE)
    public String reserve(Cart cart) {
        return write("reserve", cart);
    }

    @Transactional
    @IdempotentStep(value = "release", effects = Effects.DATABASE, undoes = "reserve")
    public void release(Cart cart) {
        write("release", cart);
    }

    private String write(String step, Cart cart) {
        String id = UUID.randomUUID().toString();
        jdbc.update("INSERT INTO effects (id, step, order_id) VALUES (?, ?, ?)", id, step, cart.order());
        pauses.at("in " + step);
        return id;
    }
}
