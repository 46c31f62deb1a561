// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.core.Execution;
import io.nebis.spring.core.TransactionPlan;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;

/**
 * Runs a method whose record is finished separately, after any transaction in which the method ran.
 *
 * @param transactional the method has a {@code @Transactional} that writes
 * @param rollbackUndoesEffect the method's transaction is its whole effect, so a retry may run after a rollback
 */
record ExecutePlan(boolean transactional, boolean rollbackUndoesEffect) implements TransactionPlan {
    @Override
    public List<String> settings() {
        return rollbackUndoesEffect ? List.of("unlisted=fail") : List.of();
    }

    @Override
    public Object run(Execution execution) throws Throwable {
        ExecuteAttempt attempt = new ExecuteAttempt(execution, transactional, rollbackUndoesEffect);
        execution.attach(attempt);
        return attempt.run();
    }

    @Override
    public Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
        return ((ExecuteAttempt) execution.attachment()).runInside(invocation);
    }
}
