// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.NotExecutedException;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.attempt.TransactionPlan;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Completion;
import io.nebis.spring.watch.effects.GlobalWrites;
import io.nebis.spring.watch.effects.WriteMark;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a method whose record is finished separately, after any transaction in which the method ran.
 *
 * @param transaction null unless the method has a {@code @Transactional} that writes
 * @param marking when the record gets its write mark
 * @param marks null unless the method marks its writes
 * @param completing null unless it has {@code commitsIn}
 */
record ExecutePlan(DeclaredTransaction transaction, Marking marking, WriteMark.RecordDatabase marks,
        CompletingMethod completing) implements TransactionPlan {
    enum Marking {
        NEVER,
        /** For a "database" method. */
        BEFORE_WRITES,
        /** For an "external" method with {@code marksEffectStart}. */
        BEFORE_WRITES_AND_EFFECTS,
        /** For an "external" method that needs only the completion mark. A record without any mark would be freed. */
        BEFORE_METHOD
    }

    static ExecutePlan withoutMarks(DeclaredTransaction transaction) {
        return new ExecutePlan(transaction, Marking.NEVER, null, null);
    }

    @Override
    public boolean followsCompletion() {
        return completing != null;
    }

    /** A caller's transaction commits after the method, with statements that the attempt does not see. */
    @Override
    public boolean marksWrites() {
        return marking != Marking.NEVER && !TransactionSynchronizationManager.isActualTransactionActive()
                && DynamicTransactions.current() == null && GlobalWrites.allowMarks();
    }

    /** An "external" method keeps its lock in Redis. */
    @Override
    public List<String> settings() {
        return marking == Marking.BEFORE_WRITES ? List.of("marks-writes=true") : List.of();
    }

    @Override
    public Object run(Execution execution) throws Throwable {
        boolean isMarking = marksWrites();
        if (isMarking) {
            execution.effects().orElseThrow().markWrites(new WriteMark(execution.call(), marks,
                    completing == null ? null : new Completion(completing), marking != Marking.BEFORE_WRITES));
        }
        if (isMarking && marking == Marking.BEFORE_METHOD) {
            markBeforeMethod(execution);
        }
        ExecuteAttempt attempt = new ExecuteAttempt(execution, transaction, isMarking);
        execution.attach(attempt);
        return attempt.run();
    }

    private static void markBeforeMethod(Execution execution) {
        try {
            execution.effects().orElseThrow().beforeOutsideEffect();
        } catch (IllegalStateException unmarked) {
            NotExecutedException failure = new NotExecutedException(unmarked.getMessage(), unmarked);
            execution.finish(execution.failure(failure), TransactionEnd.COMMITTED);
            throw failure;
        }
    }

    @Override
    public Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
        return ((ExecuteAttempt) execution.attachment()).runInside(invocation);
    }
}
