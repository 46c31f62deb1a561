// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.Ending;
import io.nebis.engine.Result;
import io.nebis.engine.Statement;
import io.nebis.engine.StepReport;
import io.nebis.engine.foreign.NativeException;
import io.nebis.jni.Certainty;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.rpc.EntryPoint.ReportedFailure;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.GlobalWrites;
import io.nebis.spring.watch.effects.Writes;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * One attempt of a {@link StepsPlan}. The last callback before the commit asks the engine whether the steps let the
 * request end, and only then locks the record, which each step's start writes on another connection.
 */
final class StepsAttempt {
    private final Execution execution;
    private final DeclaredTransaction transaction;
    private final Database database;
    private final RecordTransaction own;
    private final Effects effects;
    private final StepGuard steps;
    /** The method's latest run, or null. Retry advice gives each run its own transaction. */
    private Run run;

    StepsAttempt(Execution execution, StepsPlan plan) {
        this.execution = execution;
        transaction = plan.transaction();
        database = plan.database();
        own = new RecordTransaction(execution, database);
        effects = execution.effects().orElseThrow();
        steps = new StepGuard(execution, plan);
        execution.calledSteps().runIn(steps);
    }

    Object run() throws Throwable {
        Object value;
        try {
            value = execution.proceed();
        } catch (Throwable failure) {
            endWithFailure(failure);
            throw failure;
        }
        if (!hasCommittedWithoutRecord()) {
            end(() -> rolledBack(value));
        } else if (value instanceof LateReply late) {
            return execution.finishLater(late, TransactionEnd.COMMITTED);
        } else {
            execution.finish(execution.returnedToFinish(value), TransactionEnd.COMMITTED);
        }
        return value;
    }

    Object runInside(MethodInvocation invocation) throws Throwable {
        if (run != null && run.ending() == Ending.COMMITTED) {
            return run.exit(); // retry advice follows the failure of a callback after the commit
        }
        run = new Run(checkTransaction());
        return run.proceed(invocation);
    }

    private TransactionStatus checkTransaction() {
        if (run != null && run.watch.ending() == null) {
            throw steps.misconfigured(RecordTransaction.REUSED);
        }
        if (run != null) {
            prepareRepeat();
        }
        TransactionStatus status = own.current();
        if (status == null) {
            throw steps.misconfigured(RecordTransaction.MISSING + ".");
        }
        if (!status.isNewTransaction() || DynamicTransactions.current() != null || GlobalWrites.transaction() != null) {
            throw steps.misconfigured("has steps, and is called inside a transaction whose other rows a resumed "
                    + "request would lack. Call it outside that transaction, and move those writes into the method.");
        }
        return status;
    }

    private void prepareRepeat() {
        if (steps.hasUnmarkedWriteOfStep()) {
            throw steps.misconfigured("cannot be retried within this call, because a replay would lack a step's row.");
        }
        if (run.ending() == Ending.UNDECIDED) {
            throw own.mayHaveCommitted();
        }
        try {
            execution.call().repeatTransaction();
        } catch (NativeException refused) {
            throw new NotExecutedException(own.describe("cannot be retried within this call: " + refused.getMessage()),
                    refused);
        }
    }

    private boolean hasCommittedWithoutRecord() {
        return run != null && !run.hasRecord && run.watch.ending() == Ending.COMMITTED;
    }

    private void endWithFailure(Throwable failure) {
        steps.close();
        if (run != null && run.objection != null) {
            end(() -> decide(own.withoutRecord()));
            return;
        }
        AttemptEnd failed = execution.failure(failure);
        // Only this way of ending waits for tasks. It would store a success without its rows.
        boolean awaitsTasks = run != null && !run.hasRecord && execution.tasks().exist()
                && failed.facts().declaration() != Declaration.DONE;
        if (awaitsTasks || hasCommittedWithoutRecord()) {
            execution.finish(failed, TransactionEnd.COMMITTED);
        } else if (failure instanceof UnexpectedRollbackException && run != null && run.returnedAfterRollback) {
            // The method has caught what doomed its transaction, such as a declined card. So would every retry.
            end(() -> decide(failed).with(Certainty.UNLISTED));
        } else {
            end(() -> decide(failed));
        }
    }

    private void end(Supplier<Result> failure) {
        steps.close();
        Ending ending = run == null ? Ending.ROLLED_BACK : run.ending();
        execution.call().endTransaction(ending, ending == Ending.COMMITTED ? null : failure.get());
    }

    /**
     * The rollback has undone the method's rows, so its steps decide. The engine keeps the value of a method that has
     * rolled back on purpose only if a refusal or an undo has left no effect.
     */
    private Result rolledBack(Object value) {
        Result decided = decide(execution.rolledBack(value));
        if (decided.certainty() != Certainty.UNKNOWN || execution.hasThrown() || value instanceof ReportedFailure
                || value instanceof LateReply) {
            return decided;
        }
        boolean mayStand = run != null && run.returnedAfterRollback && execution.call().hasStepEffects();
        return mayStand ? execution.returned(value).encoded() : decided.with(Certainty.NOT_EXECUTED);
    }

    private Result decide(AttemptEnd end) {
        return execution.decide(end).result();
    }

    /** The method in one transaction. It registers after the method's own callbacks, and so runs after them. */
    private final class Run implements TransactionSynchronization {
        private final TransactionStatus status;
        private final TransactionWatch watch;
        private Object value;
        private Throwable thrown;
        private boolean returnedAfterRollback;
        /** The finish statement has run, and only the commit follows. */
        private boolean hasRecord;
        /** Why the record could not be finished, or null. */
        private RuntimeException objection;
        private boolean isFencedOff;
        private Runnable restoreGuard = () -> { };

        Run(TransactionStatus status) {
            this.status = status;
            watch = TransactionWatch.start();
        }

        Object proceed(MethodInvocation invocation) throws Throwable {
            CommitCallbacks.follow(execution);
            steps.open(status);
            try {
                value = invocation.proceed();
                returnedAfterRollback = status.isRollbackOnly();
                if (!execution.mayCommitAfter(value instanceof ReportedFailure reported ? reported.cause() : null,
                        false)) {
                    status.setRollbackOnly();
                }
                return value;
            } catch (Throwable failure) {
                thrown = failure;
                // Spring would commit after a checked exception, even if it stands for a step's lost reply.
                if (transaction.attribute().rollbackOn(failure)
                        || !execution.mayCommitAfter(failure, !transaction.mayRollBack(status, failure))) {
                    status.setRollbackOnly();
                }
                throw failure;
            } finally {
                TransactionSynchronizationManager.registerSynchronization(this);
            }
        }

        Object exit() throws Throwable {
            if (thrown != null) {
                throw thrown;
            }
            return value;
        }

        /** Spring does not say whether a failed commit was refused. The watch on the record's own write does. */
        Ending ending() {
            if (!hasRecord) {
                return isFencedOff ? Ending.NO_ROW_CHANGED : Ending.ROLLED_BACK;
            }
            boolean wasRefused = watch.ending() == Ending.UNDECIDED && effects.writes() == Writes.NONE;
            return wasRefused ? Ending.ROLLED_BACK : watch.ending();
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            steps.close();
            if (status.isRollbackOnly()) {
                throw new UnexpectedRollbackException(
                        own.describe("was marked for a rollback by one of its callbacks"));
            }
            // JPA assigns ids and versions when it flushes, and they belong in the stored response.
            status.flush();
            DeferredWrites.flush();
            boolean needsRecord = needsRecord();
            if (needsRecord && steps.isInOwnDatabase()) {
                if (execution.tasks().exist()) {
                    execution.tasks().pause(); // a locked record can get no mark
                }
                writeRecord(decide(thrown != null ? execution.committedFailure(thrown)
                        : execution.returned(value).with(Circumstance.COMMITS_WITH_RECORD, true)));
            } else if (needsRecord || value instanceof LateReply) {
                execution.call().markOwnEffect(); // its record cannot commit with its work
            }
            restoreGuard = effects.liftGuard();
        }

        @Override
        public void beforeCompletion() {
            steps.close();
        }

        @Override
        public void afterCompletion(int outcome) {
            restoreGuard.run();
        }

        /** A failure without rows or a step's effect frees the key. A late reply without rows ends the request. */
        private boolean needsRecord() {
            boolean isFinalWithoutRows = !(value instanceof LateReply)
                    && (thrown == null && execution.maySucceed(value) || execution.call().hasStepEffects());
            if (isFinalWithoutRows) {
                return true;
            }
            effects.resolveDoubts();
            return effects.writes() != Writes.NONE;
        }

        private void reportIfWithoutRows() {
            effects.resolveDoubts();
            if (effects.writes() == Writes.NONE && !effects.hasOpenWrites()) {
                execution.call().reportStep(0, StepReport.COMMITS_NO_ROWS);
            }
        }

        private void writeRecord(Result result) {
            try {
                if (result.certainty() != Certainty.DONE) {
                    throw new NotExecutedException(
                            own.describe("was rolled back, because its result asks for a retry"));
                }
                if (thrown != null || !execution.maySucceed(value)) {
                    reportIfWithoutRows();
                }
                Statement statement = execution.call().prepare(result);
                isFencedOff = statement != null && !database.finish(statement);
                if (isFencedOff) {
                    throw own.fencedOff();
                }
                hasRecord = true;
            } catch (RuntimeException failure) {
                objection = failure instanceof NativeException refused ? own.refused(refused) : failure;
                throw objection;
            }
        }
    }
}
