// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.chain;

import jakarta.servlet.http.HttpServletRequest;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;

/** Writes a service's effect. The table has no unique business key, so a request that ran twice shows as two rows. */
class Ledger {
    private final JdbcTemplate database;
    private final HttpServletRequest request;

    Ledger(JdbcTemplate database, HttpServletRequest request) {
        this.database = database;
        this.request = request;
    }

    String write(String service, Cart cart) {
        String id = UUID.randomUUID().toString();
        database.update("INSERT INTO effects (id, service, cart, request_id) VALUES (?, ?, ?, ?)", id, service,
                cart.id(), request.getHeader("X-Request-Id"));
        return id;
    }

    void takeFromStock(Cart cart) {
        database.update("UPDATE stock SET quantity = quantity - 1 WHERE product = ?", cart.product());
    }

    void addRevenue(Cart cart) {
        database.update("UPDATE revenue SET cents = cents + 100 WHERE product = ?", cart.product());
    }
}
