// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.NativeOperation;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.attempt.TransactionPlan;
import java.util.ArrayList;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;

/** Runs a method whose transaction also finishes its record. */
final class AtomicPlan implements TransactionPlan {
    private final DeclaredTransaction transaction;
    private final Database database;
    private final boolean mayLeave;
    private boolean claimsInside;

    /** {@code mayLeave} says that the record may have to commit by itself, as behind a routing data source. */
    AtomicPlan(DeclaredTransaction transaction, Database database, boolean mayLeave) {
        this.mayLeave = mayLeave;
        this.transaction = transaction;
        this.database = database;
    }

    @Override
    public List<String> settings() {
        List<String> settings = new ArrayList<>(List.of("mode=atomic", "sql-dialect=" + database.dialect()));
        // A renewal changes the record, after which such a transaction could never finish it.
        if (database.updatesFromSnapshot(transaction.attribute().getIsolationLevel())) {
            settings.add("lock-renew.enabled=false");
        }
        if (mayLeave) {
            settings.add("claim=before");
        }
        return settings;
    }

    @Override
    public void registered(NativeOperation operation) {
        if (operation.setting("shards").isEmpty()) {
            database.checkTable(operation.name(), operation.setting("table-name"));
        }
        claimsInside = "inside".equals(operation.setting("claim"));
        if (claimsInside) {
            database.checkClaims(operation.name(), operation.setting("table-name"));
        }
    }

    @Override
    public Object run(Execution execution) throws Throwable {
        AtomicAttempt attempt = new AtomicAttempt(execution, transaction, database, claimsInside);
        execution.attach(attempt);
        return attempt.run();
    }

    @Override
    public Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
        return ((AtomicAttempt) execution.attachment()).runInside(invocation);
    }
}
