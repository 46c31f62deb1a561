// SPDX-License-Identifier: Apache-2.0
package example;

import io.nebis.spring.Idempotent;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Rolls a protected call back to a savepoint, commits the rest, and calls again. */
@RestController
public class Batches {
    @Service
    public static class Stock {
        private final JdbcTemplate database;

        Stock(JdbcTemplate database) {
            this.database = database;
        }

        @Transactional
        @Idempotent(bizType = "reserve", effects = "database", keyExpression = "#item", settings = "scope=public")
        public void reserve(String item) {
            database.update("INSERT INTO orders VALUES (?)", item);
        }
    }

    private final Stock stock;
    private final TransactionTemplate transaction;
    private final JdbcTemplate database;

    Batches(Stock stock, TransactionTemplate transaction, JdbcTemplate database) {
        this.stock = stock;
        this.transaction = transaction;
        this.database = database;
    }

    @PostMapping("/batches")
    public int run(@RequestBody Shop.NewOrder request) {
        transaction.executeWithoutResult(status -> {
            Object savepoint = status.createSavepoint();
            stock.reserve(request.item());
            status.rollbackToSavepoint(savepoint);
        });
        stock.reserve(request.item());
        stock.reserve(request.item());
        return database.queryForObject("SELECT COUNT(*) FROM orders WHERE item = ?", Integer.class, request.item());
    }
}
