// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.jni.Certainty;
import io.nebis.jni.Ending;
import io.nebis.jni.NativeCall;
import io.nebis.jni.NativeException;
import io.nebis.jni.Outcome;
import io.nebis.jni.Result;
import io.nebis.jni.Statement;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.core.AttemptEnd;
import io.nebis.spring.core.Execution;
import io.nebis.spring.effects.Effects;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.rules.Facts.TransactionEnd;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * One attempt in atomic mode. Its effect commits only together with the finish statement, unless the application
 * commits a result that it calls retryable.
 */
final class AtomicAttempt {
    private final Execution execution;
    private final TransactionAttribute attribute;
    private final Database database;
    /** Null with {@code claim: before}. */
    private final InsideClaim claim;
    private final boolean declared;
    /** Set once the effects are known to commit without the record, as in another database of a routing source. */
    private ExecuteAttempt separate;
    /** Another transaction of the method has committed a write, so the record has left the method's own. */
    private boolean committedElsewhere;
    private boolean prepared;
    /** Set once the finish statement has changed the record. */
    private TransactionWatch watch;
    private boolean ownsTransaction;
    private boolean fencedOff;
    /** Why the record could not be finished. That is never the method's own refusal. */
    private RuntimeException finishFailure;

    AtomicAttempt(Execution execution, TransactionAttribute attribute, Database database, boolean claimsInside) {
        this.execution = execution;
        this.attribute = attribute;
        this.database = database;
        declared = execution.method().effects().isDeclared();
        claim = claimsInside ? new InsideClaim(execution, database) : null;
    }

    Object run() throws Throwable {
        TransactionWatch.noteCallersTransaction(execution);
        Object value;
        try {
            value = claim == null ? execution.proceed() : claim.proceed();
        } catch (Throwable failure) {
            if (lostClaim()) {
                claim.throwCause();
                return null;
            }
            if (separate != null) {
                separate.endWithFailure(failure);
                throw failure;
            }
            end(() -> finishFailure != null ? AttemptEnd.of(rolledBack()) : execution.failure(failure));
            keepFailureOfCommit();
            throw failure;
        }
        if (separate != null) {
            return separate.endWithValue(value);
        }
        if (wroteElsewhere() && leaveTransaction() == null) {
            execution.finish(execution.returnedToFinish(value), TransactionEnd.COMMITTED);
        } else if (!lostClaim()) {
            end(() -> execution.rolledBack(value));
        }
        return value;
    }

    Object runInside(MethodInvocation invocation) throws Throwable {
        if (separate != null) {
            return separate.runInside(invocation);
        }
        TransactionStatus status = checkTransaction();
        ownsTransaction = status.isNewTransaction();
        if (claim == null) {
            return runClaimed(invocation, status);
        }
        if (declared && !database.isInCurrentTransaction()) {
            throw refusal("has `claim: inside`, but its transaction is not on the database of its records. Set "
                    + "`claim: before`");
        }
        claim.take(status);
        try {
            return runClaimed(invocation, status);
        } finally {
            if (!prepared) {
                claim.release(status);
            }
        }
    }

    private boolean lostClaim() {
        return claim != null && claim.isLost();
    }

    /** The method's own transaction had no write to keep, but another one has committed. Its value is then final. */
    private boolean wroteElsewhere() {
        boolean returnedWithoutRecord = watch == null && finishFailure == null && !execution.hasThrown();
        return declared && claim == null && ownsTransaction && returnedWithoutRecord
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
        try {
            Object value = runAndFinish(invocation, status);
            if (separate != null) {
                separate.methodReturned(value);
            }
            return value;
        } finally {
            if (declared && ownsTransaction) {
                DeferredWrites.watchCommit(execution.effects().orElseThrow());
            }
        }
    }

    private Object runAndFinish(MethodInvocation invocation, TransactionStatus status) throws Throwable {
        Object value;
        try {
            value = proceed(invocation);
        } catch (Throwable failure) {
            if (attribute.rollbackOn(failure)) {
                // A transaction manager can be set to ignore the failure of a method that joined a transaction.
                rollBack(status);
            } else if (!execution.isRetryable(failure)) {
                finishRecord(status, () -> false, () -> execution.committedFailure(failure));
            }
            throw failure;
        }
        finishRecord(status, () -> execution.maySucceed(value), () -> {
            AttemptEnd end = execution.returned(value);
            boolean looksUnknown = execution.decide(end, Writes.UNWATCHED).certainty() == Certainty.UNKNOWN;
            return looksUnknown ? AttemptEnd.of(execution.success(value)) : end;
        });
        return value;
    }

    /** A retry after a rollback or a crash must not repeat what another transaction of the method has committed. */
    private Object proceed(MethodInvocation invocation) throws Throwable {
        if (!declared || !execution.method().compat().writes().holdsEffectsOutsideTransaction()) {
            return invocation.proceed();
        }
        Effects effects = execution.effects().orElseThrow();
        effects.onCommit(() -> {
            if (claim != null) {
                claim.mayCommitEarly();
            } else if (!committedElsewhere && !"retry".equals(execution.method().requestedSetting("on-unknown"))) {
                execution.call().leaveTransaction();
                committedElsewhere = true;
            }
        });
        try {
            return invocation.proceed();
        } finally {
            effects.onCommit(null);
            if (committedElsewhere) {
                finishSeparately();
            }
        }
    }

    private TransactionStatus checkTransaction() {
        if (prepared) {
            // Retry advice between Nebis and the transaction leads here after a commit that failed or had an exception.
            throw new IdempotentException(describe("may have committed, so it cannot be retried within this call. "
                    + "Retry outside the @Idempotent method."));
        }
        finishFailure = null;
        TransactionStatus status = DeferredWrites.currentStatus();
        if (status == null || !database.isInTransaction()) {
            throw refusal("is not running in a transaction of its DataSource. Use proxy-based transaction management "
                    + "with synchronization");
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
            if (declared && !keepsRecordInTransaction(maySucceed)) {
                return;
            }
            AttemptEnd end = exit.get();
            Result stored = execution.decide(end);
            if (stored.certainty() == Certainty.DONE) {
                writeRecord(stored);
            } else if (stored.certainty() == Certainty.UNKNOWN && end.encoded().certainty() == Certainty.DONE) {
                commitDoubtfulFailure(end.encoded());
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
        if (separate != null) {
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
            finishFailure = new NotExecutedException(describe("was rolled back: " + refused.getMessage()), refused);
            throw finishFailure;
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

    private void finishSeparately() {
        separate = new ExecuteAttempt(execution, true, false);
        separate.watchTransaction();
    }

    private void rollBack(TransactionStatus status) {
        status.setRollbackOnly();
        noteRollback(status);
    }

    private void noteRollback(TransactionStatus status) {
        execution.effects().ifPresent(Effects::joinedTransactionRollsBack);
        if (!status.isNewTransaction()) {
            execution.effects().ifPresent(Effects::openWritesRollBack);
        }
    }

    private void writeRecord(Result result) {
        prepared = true;
        try {
            Statement statement = execution.call().prepareAtomic(result);
            fencedOff = statement != null && !runFinish(statement);
        } catch (NativeException refused) {
            finishFailure = new NotExecutedException(describe("was rolled back: " + refused.getMessage()), refused);
        } catch (RuntimeException failure) {
            finishFailure = failure;
        }
        if (fencedOff) {
            finishFailure = new NotExecutedException(describe("was rolled back, because it no longer owns its record"));
        }
        if (finishFailure != null) {
            throw finishFailure;
        }
        // With any defaults: a commit that lacks the record would put a false response into the caches.
        execution.effects().ifPresent(Effects::guardWrites);
        watch = TransactionWatch.start();
    }

    /** A step's record must not hide that the step itself wrote nothing. */
    private boolean runFinish(Statement statement) {
        return declared && execution.method().isStep()
                ? execution.effects().orElseThrow().ignoring(() -> database.finish(statement))
                : database.finish(statement);
    }

    private void end(Supplier<AttemptEnd> reason) {
        NativeCall call = execution.call();
        if (watch == null) {
            endWithFailure(execution.decide(reason.get()));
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

    private void endWithFailure(Result failure) {
        NativeCall call = execution.call();
        // With `defaults: "0.2"`, the engine would let an unknown outcome run again.
        if (declared && claim == null && failure.certainty() == Certainty.UNKNOWN
                && !"retry".equals(execution.method().requestedSetting("on-unknown")) && leaveTransaction() == null) {
            call.finish(failure);
            return;
        }
        TransactionWatch holder = claim == null ? null : claim.holder();
        if (holder == null || failure.certainty() == Certainty.NOT_EXECUTED) {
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
        if (watch != null && watch.ending() != null && execution.call().answer().outcome() == Outcome.UNAVAILABLE) {
            execution.detach();
            execution.call().close();
        }
    }

    private void endAfterStatement(Ending ending) {
        if (ending == Ending.COMMITTED) {
            execution.call().committedAtomic();
        } else {
            execution.call().endTransaction(ending, rolledBack());
        }
    }

    private static Result rolledBack() {
        return Result.failed(Certainty.NOT_EXECUTED, "the transaction was rolled back");
    }

    private RuntimeException refusal(String problem) {
        String message = describe(problem + ", or set `mode: execute`.");
        finishFailure = new IdempotentException("misconfigured", message, 0, null, null);
        return finishFailure;
    }

    private String describe(String what) {
        return "operation '" + execution.method().name() + "' " + what;
    }
}
