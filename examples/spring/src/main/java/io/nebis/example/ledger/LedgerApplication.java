// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.ledger;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Each request inserts one row and locks nothing else, so only its commit can be slow. */
@SpringBootApplication
@RestController
public class LedgerApplication {
    private static final String KEY = "Idempotency-Key";

    private final JdbcClient jdbc;
    private final TransactionTemplate transactions;

    /** A row of the ledger. */
    public record Entry(String id) { }

    public LedgerApplication(JdbcClient jdbc, TransactionTemplate transactions) {
        this.jdbc = jdbc;
        this.transactions = transactions;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(LedgerApplication.class, arguments);
    }

    /** The record commits with the row. */
    @PostMapping("/transactional")
    @Idempotent(bizType = "transactional", keyFromHeader = KEY, effects = Effects.DATABASE)
    @Transactional
    public Entry transactional(@RequestBody Entry entry) {
        return insert(entry);
    }

    /** The record commits after the row, which marks it. */
    @PostMapping("/layered")
    @Idempotent(bizType = "layered", keyFromHeader = KEY, effects = Effects.DATABASE)
    public Entry layered(@RequestBody Entry entry) {
        return transactions.execute(status -> insert(entry));
    }

    /** Stands for a payment, whose key is held after any doubt. */
    @PostMapping("/external")
    @Idempotent(bizType = "external", keyFromHeader = KEY, effects = Effects.EXTERNAL)
    public Entry external(@RequestBody Entry entry) {
        return insert(entry);
    }

    private Entry insert(Entry entry) {
        jdbc.sql("INSERT INTO entries (id) VALUES (?)").param(entry.id()).update();
        return entry;
    }
}
