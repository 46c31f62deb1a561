// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

import io.nebis.spring.IdempotentOutcomeResolver;
import java.util.Optional;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/**
 * Settles a request whose instance died between the service's commit and the record. On MariaDB and MySQL, FOR UPDATE
 * waits for an INSERT that is still committing, so a missing row proves that there is none.
 */
@Component
public class OrderResolver implements IdempotentOutcomeResolver {
    private static final String BY_KEY = " WHERE request_key = ? FOR UPDATE";

    private final JdbcClient jdbc;

    public OrderResolver(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @Override
    public Finding resolve(Question question) {
        Optional<?> row = question.bizType().equals("createOrder")
                ? jdbc.sql("SELECT id AS order_id, sku, quantity, cents FROM orders" + BY_KEY)
                        .param(question.key()).query(OrderVO.class).optional()
                : jdbc.sql("SELECT id AS payment_id, order_id, cents FROM payments" + BY_KEY)
                        .param(question.key()).query(PayResult.class).optional();
        return row.map(R::ok).map(Finding::happened).orElse(Finding.didNotHappen());
    }
}
