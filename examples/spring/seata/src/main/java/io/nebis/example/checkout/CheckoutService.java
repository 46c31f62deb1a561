// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.checkout;

import io.nebis.spring.IdempotentContext;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.web.server.ResponseStatusException;

/** Writes an order to one database and takes its item from the stock in another. */
@Service
public class CheckoutService {
    private final JdbcTemplate orders;
    private final JdbcTemplate stock;

    public record Cart(String id, int product) { }

    public record Receipt(String orderId) { }

    public CheckoutService(DataSource orderDatabase, @Qualifier("stockDatabase") DataSource stockDatabase) {
        this.orders = new JdbcTemplate(orderDatabase);
        this.stock = new JdbcTemplate(stockDatabase);
    }

    @GlobalTransactional
    public Receipt checkout(Cart cart) {
        String orderId = UUID.randomUUID().toString();
        orders.update("INSERT INTO orders (id, cart, xid) VALUES (?, ?, ?)", orderId, cart.id(), RootContext.getXID());
        // After the lease, the resolver may have looked for this order in vain, and let a retry run.
        if (!IdempotentContext.current().holdsLease()) {
            throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, "the checkout took too long");
        }
        if (stock.update("UPDATE products SET stock = stock - 1 WHERE id = ? AND stock > 0", cart.product()) == 0) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "out of stock");
        }
        return new Receipt(orderId);
    }
}
