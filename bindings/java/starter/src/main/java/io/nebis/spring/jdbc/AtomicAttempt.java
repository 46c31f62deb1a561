// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.Ending;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Outcome;
import io.nebis.engine.Result;
import io.nebis.engine.Statement;
import io.nebis.engine.foreign.NativeException;
import io.nebis.jni.Certainty;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.DecidedEnd;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.jdbc.RecordState.Left;
import io.nebis.spring.jdbc.RecordState.Refused;
import io.nebis.spring.jdbc.RecordState.Separate;
import io.nebis.spring.jdbc.RecordState.Unwritten;
import io.nebis.spring.jdbc.RecordState.Written;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.Writes;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One attempt in atomic mode. Its writes commit only together with the finish statement, or after a mark. */
final class AtomicAttempt {
    private final Execution execution;
    private final DeclaredTransaction transaction;
    private final Database database;
    private final RecordTransaction own;
    /** Null with {@code claim: before}. */
    private final InsideClaim claim;
    private RecordState state = RecordState.CLAIMED;
    private boolean ownsTransaction;
    /** The transaction that a failure of the method has marked for a rollback, or null. */
    private TransactionStatus failed;
    /** Gives the value that the method has returned, or is null. */
    private Supplier<Object> returned;

    AtomicAttempt(Execution execution, DeclaredTransaction transaction, Database database, boolean claimsInside) {
        this.execution = execution;
        this.transaction = transaction;
        this.database = database;
        own = new RecordTransaction(execution, database);
        claim = claimsInside ? new InsideClaim(execution, database) : null;
    }

    Object run() throws Throwable {
        Object value;
        try {
            value = claim == null ? execution.proceed() : claim.proceed();
        } catch (Throwable failure) {
            if (lostClaim()) {
                claim.throwCause();
                return null;
            }
            if (state instanceof Separate separate) {
                separate.attempt().endWithFailure(failure);
                throw failure;
            }
            end(() -> state.failure() == null ? execution.failure(failure) : own.withoutRecord());
            keepFailureOfCommit();
            throw failure;
        }
        if (state instanceof Separate separate) {
            return separate.attempt().endWithValue(value);
        }
        if (wroteElsewhere() && leaveTransaction() == null) {
            execution.finish(execution.returnedToFinish(value), TransactionEnd.COMMITTED);
        } else if (!lostClaim()) {
            end(() -> execution.rolledBack(value));
        }
        return value;
    }

    Object runInside(MethodInvocation invocation) throws Throwable {
        if (state instanceof Separate separate) {
            return separate.attempt().runInside(invocation);
        }
        if (returned != null && state instanceof Written written && written.watch().ending() == Ending.COMMITTED) {
            return returned.get(); // retry advice follows the failure of a callback after the commit
        }
        returned = null;
        TransactionStatus status = checkTransaction();
        ownsTransaction = status.isNewTransaction();
        if (claim == null) {
            return runClaimed(invocation, status);
        }
        if (!database.isInCurrentTransaction()) {
            throw refusal("has `claim: inside`, but its transaction is not on the database of its records. Set "
                    + "`claim: before`");
        }
        claim.take(status);
        try {
            return runClaimed(invocation, status);
        } finally {
            if (!state.isPrepared()) {
                claim.release(status);
            }
        }
    }

    private boolean lostClaim() {
        return claim != null && claim.isLost();
    }

    /** The method's own transaction had no write to keep, but another one has committed. Its value is then final. */
    private boolean wroteElsewhere() {
        boolean returnedWithoutRecord =
                !(state instanceof Written) && state.failure() == null && !execution.hasThrown();
        return claim == null && ownsTransaction && returnedWithoutRecord
                && Set.of(Writes.COMMITTED, Writes.POSSIBLE).contains(resolvedWrites());
    }

    private Writes resolvedWrites() {
        Effects effects = execution.effects().orElseThrow();
        effects.resolveDoubts();
        return effects.writes();
    }

    /** Returns null if the record is now finished outside the transaction, and otherwise why it cannot be. */
    private NativeException leaveTransaction() {
        try {
            execution.call().leaveTransaction();
            return null;
        } catch (NativeException refused) {
            return refused;
        }
    }

    private Object runClaimed(MethodInvocation invocation, TransactionStatus status) throws Throwable {
        if (ownsTransaction) {
            CommitCallbacks.follow(execution);
        }
        Object value = runAndFinish(invocation, status);
        if (state instanceof Separate separate) {
            separate.attempt().methodReturned(value);
        }
        return value;
    }

    private Object runAndFinish(MethodInvocation invocation, TransactionStatus status) throws Throwable {
        Object value;
        try {
            value = proceed(invocation);
        } catch (Throwable failure) {
            if (transaction.attribute().rollbackOn(failure)) {
                // A transaction manager can be set to ignore the failure of a method that joined a transaction.
                rollBack(status);
            } else if (!execution.isRetryable(failure)) {
                finishRecord(status, () -> false, () -> execution.committedFailure(failure));
            } else if (transaction.mayRollBack(status, failure)) {
                rollBack(status);
            } else {
                finishRecord(status, () -> false, () -> execution.failure(failure));
            }
            throw failure;
        }
        if (value instanceof LateReply && awaitsReply(status)) {
            return value;
        }
        finishRecord(status, () -> execution.maySucceed(value),
                () -> execution.returned(value).with(Circumstance.COMMITS_WITH_RECORD, true));
        returned = () -> value;
        return value;
    }

    /** A transaction that keeps no write proves nothing about the work, so the reply finishes the record. */
    private boolean awaitsReply(TransactionStatus status) {
        if (!status.isRollbackOnly()) {
            DeferredWrites.flush();
        }
        if (state instanceof Separate) {
            return true;
        }
        boolean keepsNoWrite = status.isRollbackOnly() || resolvedWrites() == Writes.NONE;
        if (claim != null || !keepsNoWrite || leaveTransaction() != null) {
            return false;
        }
        finishSeparately();
        return true;
    }

    /** A retry after a rollback or a crash must not repeat what another transaction of the method has committed. */
    private Object proceed(MethodInvocation invocation) throws Throwable {
        Effects effects = execution.effects().orElseThrow();
        effects.onCommit(() -> {
            if (claim != null) {
                claim.mayCommitEarly();
            } else if (!(state instanceof Left) && execution.method().mayHold()) {
                execution.call().leaveTransaction();
                state = new Left();
            }
        });
        try {
            return invocation.proceed();
        } finally {
            if (execution.tasks().exist()) {
                keepMarkBeforeTasks();
            }
            effects.onCommit(null);
            if (state instanceof Left) {
                finishSeparately();
            }
        }
    }

    /** A finished record can get no mark. A task may wait for the method's own commit, but not for its caller. */
    private void keepMarkBeforeTasks() {
        if (ownsTransaction) {
            execution.tasks().pause();
        } else if (claim == null && leaveTransaction() == null) {
            state = new Left();
        }
    }

    private TransactionStatus checkTransaction() {
        if (state.isPrepared()) {
            throw own.mayHaveCommitted();
        }
        state = RecordState.CLAIMED;
        TransactionStatus status = own.current();
        if (status == null) {
            throw refusal(RecordTransaction.MISSING);
        }
        if (status == failed) {
            throw new IdempotentException(own.describe(RecordTransaction.REUSED));
        }
        if (!status.isNewTransaction()) {
            checkCallersTransaction();
        }
        return status;
    }

    private void checkCallersTransaction() {
        String remedy = ". Use propagation REQUIRES_NEW";
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw refusal("cannot write its record in the caller's read-only transaction" + remedy);
        }
        if (claim == null && database.updatesFromSnapshot(Objects.requireNonNullElse(
                TransactionSynchronizationManager.getCurrentTransactionIsolationLevel(),
                TransactionDefinition.ISOLATION_DEFAULT))) {
            throw refusal("cannot see its record from the caller's transaction, whose isolation level is above "
                    + "READ COMMITTED" + remedy);
        }
    }

    private void finishRecord(TransactionStatus status, BooleanSupplier maySucceed, Supplier<AttemptEnd> exit) {
        if (status.isRollbackOnly()) {
            noteRollback(status);
            return;
        }
        try {
            // JPA assigns ids and versions when it flushes, and they belong in the stored response.
            status.flush();
            if (!keepsRecordInTransaction(maySucceed)) {
                return;
            }
            AttemptEnd end = exit.get();
            DecidedEnd decided = execution.decide(end);
            Result stored = decided.result();
            if (stored.certainty() == Certainty.DONE) {
                writeRecord(stored);
            } else if (stored.certainty() == Certainty.UNKNOWN && end.encoded().certainty() == Certainty.DONE) {
                commitDoubtfulFailure(end.encoded());
            } else if (decided.action() == Action.FREE && execution.method().mayHold()
                    && resolvedWrites() == Writes.IN_DOUBT) {
                commitDespiteRetry(end.encoded());
            }
        } catch (RuntimeException | Error failure) {
            // The method's rules must not let this exception commit.
            rollBack(status);
            throw failure;
        }
    }

    /** It asks for the connection only after the method, because a lazy one is routed by its first statement. */
    private boolean keepsRecordInTransaction(BooleanSupplier maySucceed) {
        DeferredWrites.flush();
        if (state instanceof Separate) {
            return false;
        }
        if (!execution.method().isStep() && !maySucceed.getAsBoolean() && resolvedWrites() == Writes.NONE) {
            return false;
        }
        if (claim != null || database.isInCurrentTransaction()) {
            return true;
        }
        NativeException refused = leaveTransaction();
        if (refused != null) {
            state = new Refused(own.refused(refused));
            throw state.failure();
        }
        finishSeparately();
        return false;
    }

    /**
     * The exception commits a statement that may have written. A record that stayed in atomic mode would run again
     * after a crash, so one that cannot leave it keeps the exception.
     */
    private void commitDoubtfulFailure(Result failure) {
        if (claim == null && leaveTransaction() == null) {
            finishSeparately();
        } else {
            writeRecord(failure);
        }
    }

    /** The method asks for a retry, but its writes may commit. So the end of the transaction must decide. */
    private void commitDespiteRetry(Result failure) {
        if (claim == null && leaveTransaction() == null) {
            finishSeparately();
        } else if (!ownsTransaction) {
            writeRecord(failure.notStored() ? Result.doneNotStored() : Result.done(failure.response()));
        }
    }

    private void finishSeparately() {
        ExecuteAttempt separate = new ExecuteAttempt(execution, transaction, false);
        state = new Separate(separate);
        separate.watchTransaction();
    }

    private void rollBack(TransactionStatus status) {
        status.setRollbackOnly();
        failed = status;
        noteRollback(status);
    }

    private void noteRollback(TransactionStatus status) {
        if (!status.isNewTransaction()) {
            execution.effects().ifPresent(Effects::openWritesRollBack);
        }
    }

    private void writeRecord(Result result) {
        state = new Unwritten(null, false);
        try {
            Statement statement = execution.call().prepareAtomic(result);
            if (statement != null && !runFinish(statement)) {
                state = new Unwritten(own.fencedOff(), true);
            }
        } catch (NativeException refused) {
            state = new Unwritten(own.refused(refused), false);
        } catch (RuntimeException failure) {
            state = new Unwritten(failure, false);
        }
        if (state.failure() != null) {
            throw state.failure();
        }
        state = new Written(TransactionWatch.start());
    }

    /** A step's record must not hide that the step itself wrote nothing. */
    private boolean runFinish(Statement statement) {
        return execution.method().isStep()
                ? execution.effects().orElseThrow().ignoring(() -> database.finish(statement))
                : database.finish(statement);
    }

    private void end(Supplier<AttemptEnd> reason) {
        NativeCall call = execution.call();
        TransactionWatch watch = state instanceof Written written ? written.watch() : null;
        if (watch == null) {
            AttemptEnd failure = reason.get();
            if (claim == null && execution.tasks().exist() && leaveTransaction() == null) {
                execution.finish(failure, failure.facts().transaction());
            } else {
                endWithFailure(execution.decide(failure));
            }
        } else if (watch.ending() == null) {
            execution.detach();
            watch.whenEnded(ending -> {
                try (call) {
                    endAfterStatement(ending);
                }
            });
        } else {
            // Spring also reports a commit to a method that joined a transaction which had already ended.
            endAfterStatement(ownsTransaction ? watch.ending() : Ending.UNDECIDED);
        }
    }

    private void endWithFailure(DecidedEnd decided) {
        NativeCall call = execution.call();
        Result failure = decided.result();
        // An unknown outcome would run again if its record stayed in atomic mode.
        if (decided.action() == Action.HOLD && claim == null && leaveTransaction() == null) {
            call.finish(failure);
            return;
        }
        TransactionWatch holder = claim == null ? null : claim.holder();
        if (holder == null || failure.certainty() == Certainty.NOT_EXECUTED) {
            boolean fencedOff = state instanceof Unwritten unwritten && unwritten.isFencedOff();
            call.endTransaction(fencedOff ? Ending.NO_ROW_CHANGED : Ending.ROLLED_BACK, failure);
            return;
        }
        // The engine may have to store this failure, which it cannot while the claim is locked.
        execution.detach();
        holder.whenEnded(ending -> {
            try (call) {
                call.endTransaction(Ending.ROLLED_BACK, failure);
            }
        });
    }

    /** The engine answers a failed commit with "unavailable". The caller needs the real reason, such as a conflict. */
    private void keepFailureOfCommit() {
        if (state instanceof Written written && written.watch().ending() != null
                && execution.call().answer().outcome() == Outcome.UNAVAILABLE) {
            execution.detach();
            execution.call().close();
        }
    }

    private void endAfterStatement(Ending ending) {
        if (ending == Ending.COMMITTED) {
            execution.call().committedAtomic();
            return;
        }
        // The engine ignores the result of an undecided transaction. A hold cannot replace a record that has committed.
        Result failure = execution.afterFailedCommit(RecordTransaction.rolledBack());
        boolean holds = failure.certainty() == Certainty.UNKNOWN;
        execution.call().endTransaction(holds ? Ending.ROLLED_BACK : ending, failure);
    }

    private RuntimeException refusal(String problem) {
        String message = own.describe(problem + ", or set `mode: execute`.");
        state = new Refused(new IdempotentException("misconfigured", message, 0, null, null));
        return state.failure();
    }
}
