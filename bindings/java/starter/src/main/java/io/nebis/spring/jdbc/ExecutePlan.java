// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.core.Execution;
import io.nebis.spring.core.TransactionPlan;
import io.nebis.spring.effects.Completion;
import io.nebis.spring.effects.GlobalWrites;
import io.nebis.spring.effects.WriteMark;
import java.util.ArrayList;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a method whose record is finished separately, after any transaction in which the method ran.
 *
 * @param transactional the method has a {@code @Transactional} that writes
 * @param rollbackUndoesEffect the method's transaction is its whole effect, so a retry may run after a rollback
 * @param marks null unless the method marks its writes
 * @param completing null unless it has {@code commitsIn}
 */
record ExecutePlan(boolean transactional, boolean rollbackUndoesEffect, WriteMark.RecordDatabase marks,
        CompletingMethod completing) implements TransactionPlan {
    @Override
    public boolean followsCompletion() {
        return completing != null;
    }

    /** A caller's transaction commits after the method, with statements that the attempt does not see. */
    @Override
    public boolean marksWrites() {
        return marks != null && !TransactionSynchronizationManager.isActualTransactionActive()
                && DynamicTransactions.current() == null && GlobalWrites.allowMarks();
    }

    @Override
    public List<String> settings() {
        List<String> settings = new ArrayList<>();
        if (rollbackUndoesEffect) {
            settings.add("unlisted=fail");
        }
        if (marks != null) {
            settings.add("marks-writes=true");
        }
        return settings;
    }

    @Override
    public Object run(Execution execution) throws Throwable {
        boolean isMarking = marksWrites();
        if (isMarking) {
            execution.effects().orElseThrow().markWrites(
                    new WriteMark(execution.call(), marks, completing == null ? null : new Completion(completing)));
        }
        ExecuteAttempt attempt = new ExecuteAttempt(execution, transactional, rollbackUndoesEffect, isMarking);
        execution.attach(attempt);
        return attempt.run();
    }

    @Override
    public Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
        return ((ExecuteAttempt) execution.attachment()).runInside(invocation);
    }
}
