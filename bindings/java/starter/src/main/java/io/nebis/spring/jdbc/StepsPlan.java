// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.NativeOperation;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.attempt.TransactionPlan;
import org.aopalliance.intercept.MethodInvocation;

/**
 * Runs a method that calls steps in its transaction. They commit on Nebis's own connection, and the rows commit with
 * the request's result.
 *
 * @param routes the transaction may be on another database than the records
 * @param connectsLazily its first statement chooses that database
 */
record StepsPlan(DeclaredTransaction transaction, Database database, boolean routes, boolean connectsLazily)
        implements TransactionPlan {
    StepsPlan(DeclaredTransaction transaction, Database database) {
        this(transaction, database, transaction.routes(), transaction.connectsLazily());
    }

    @Override
    public void registered(NativeOperation operation) {
        database.checkTable(operation.name(), operation.setting("table-name"));
    }

    @Override
    public Object run(Execution execution) throws Throwable {
        StepsAttempt attempt = new StepsAttempt(execution, this);
        execution.attach(attempt);
        return attempt.run();
    }

    @Override
    public Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
        return ((StepsAttempt) execution.attachment()).runInside(invocation);
    }
}
