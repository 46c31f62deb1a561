// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.checkout;

import io.nebis.jni.Attempt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.seata.IdempotentRollback;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Writes an order to one database and takes its item from the stock in another, once for each cart. */
@RestController
public class CheckoutController {
    private static final Logger LOG = LoggerFactory.getLogger(CheckoutController.class);
    private static final Logger STARTS = LoggerFactory.getLogger("start-ledger");

    private final JdbcTemplate orders;
    private final JdbcTemplate stock;

    public record Cart(String id, int product) { }

    public record Receipt(String orderId) { }

    public CheckoutController(DataSource orderDatabase, @Qualifier("stockDatabase") DataSource stockDatabase) {
        this.orders = new JdbcTemplate(orderDatabase);
        this.stock = new JdbcTemplate(stockDatabase);
    }

    @PostMapping("/checkout")
    @GlobalTransactional
    @Idempotent(bizType = "checkout", effects = "database", keyExpression = "#cart.id")
    public Receipt checkout(@RequestBody Cart cart) {
        recordStart();
        String orderId = UUID.randomUUID().toString();
        orders.update("INSERT INTO orders (id, cart) VALUES (?, ?)", orderId, cart.id());
        if (stock.update("UPDATE products SET stock = stock - 1 WHERE id = ? AND stock > 0", cart.product()) == 0) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "out of stock");
        }
        return new Receipt(orderId);
    }

    @EventListener
    public void logRollback(IdempotentRollback event) {
        LOG.info("The checkout {} was rolled back; the cart may be submitted again.", event.xid());
    }

    /** The scenes turn this logger on to audit which handlers started. A trace id contains the key, so leave it off. */
    private static void recordStart() {
        Attempt attempt = IdempotentContext.current().attempt();
        STARTS.debug("started {} {}", attempt.fencingToken(), attempt.traceId());
    }
}
