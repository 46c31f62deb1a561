// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import io.nebis.spring.Idempotent;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Each method inserts a row for its key and then runs the step that the test has set. */
public class Payments {
    public static class Declined extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Declined(String message) {
            super(message);
        }
    }

    private final JdbcTemplate jdbc;
    private final AtomicInteger runs = new AtomicInteger();
    private volatile Callable<?> nextStep;

    public Payments(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    /** The step runs once. Unless it returns null, its value becomes the receipt. */
    public void onNextRun(Callable<?> step) {
        nextStep = step;
    }

    @Idempotent(bizType = "required", keyExpression = "#key", retryableExceptions = IOException.class)
    @Transactional(noRollbackFor = Declined.class)
    public String required(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "refusing", keyExpression = "#key", finalExceptions = Declined.class)
    @Transactional
    public String refusing(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "requiresNew", keyExpression = "#key")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public String requiresNew(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "snapshot", keyExpression = "#key")
    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public String repeatableRead(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "serializable", keyExpression = "#key")
    @Transactional(isolation = Isolation.SERIALIZABLE)
    public String serializable(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "shortLease", keyExpression = "#key", lockExpireMillis = 2000,
            settings = "lock-renew.enabled=false")
    @Transactional(noRollbackFor = RuntimeException.class)
    public String shortLease(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "readOnly", keyExpression = "#key")
    @Transactional(readOnly = true)
    public String readOnly(String key) {
        return "read " + runs.incrementAndGet();
    }

    @Idempotent(bizType = "inSqlite", keyExpression = "#key")
    @Transactional(noRollbackFor = Declined.class)
    public String recordsInSqlite(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "elsewhere", keyExpression = "#key")
    @Transactional
    public String recordsInOtherDatabase(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "named", keyExpression = "#key")
    @Transactional
    public String recordsInSameDatabaseByUrl(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "execute", keyExpression = "#key", mode = "execute")
    @Transactional
    public String execute(String key) throws Exception {
        return pay(key);
    }

    @Idempotent(bizType = "future", effects = "external", keyExpression = "#key")
    @Transactional
    public CompletableFuture<String> future(String key) throws Exception {
        return CompletableFuture.completedFuture(pay(key));
    }

    @Idempotent(bizType = "plain", keyExpression = "#key", mode = "execute")
    public String withoutTransaction(String key) throws Exception {
        return pay(key);
    }

    private String pay(String key) throws Exception {
        jdbc.update("INSERT INTO tx_payments (payment_key) VALUES (?)", key);
        Callable<?> step = nextStep;
        nextStep = null;
        Object receipt = step == null ? null : step.call();
        return receipt != null ? receipt.toString() : "receipt " + runs.incrementAndGet();
    }
}
