// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.Ending;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rules.AttemptRules;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.GlobalWrites;
import io.nebis.spring.watch.effects.Writes;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.aopalliance.intercept.MethodInvocation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionStatus;
import org.springframework.util.StringUtils;

/** One attempt in execute mode. If the method ran in a transaction, the record is SUCCESS only after its commit. */
final class ExecuteAttempt {
    private static final Logger LOG = LoggerFactory.getLogger(ExecuteAttempt.class);

    private final Execution execution;
    /** Null unless the method has a {@code @Transactional} that writes. */
    private final DeclaredTransaction transaction;
    private final boolean transactional;
    private final boolean marksWrites;
    /** The global transaction of the method's caller, or null. */
    private final String callersGlobalId = GlobalWrites.transaction();
    private TransactionWatch watch;
    /** Retry advice ran the method again after a transaction that was not rolled back. */
    private boolean ranBefore;
    private boolean returned;
    private boolean succeedsWithoutWrites;
    private Object returnedValue;

    ExecuteAttempt(Execution execution, DeclaredTransaction transaction, boolean marksWrites) {
        this.marksWrites = marksWrites;
        this.execution = execution;
        this.transaction = transaction;
        transactional = transaction != null;
    }

    Object run() throws Throwable {
        Object value;
        try {
            value = execution.proceed();
        } catch (Throwable failure) {
            endWithFailure(failure);
            throw failure;
        } finally {
            execution.effects().ifPresent(effects -> effects.global().release());
        }
        return endWithValue(value);
    }

    Object runInside(MethodInvocation invocation) throws Throwable {
        watchTransaction();
        TransactionStatus status = watch != null && transactional ? DeferredWrites.currentStatus() : null;
        boolean owns = status != null && status.isNewTransaction();
        Effects effects = execution.effects().orElse(null);
        boolean commitsUnwatched = watch != null && (!transactional || marksWrites && !owns);
        if (effects != null && (commitsUnwatched || !GlobalWrites.allowMarks())) {
            effects.beforeUnwatchedCommit(); // an aspect has begun it, and its callbacks run after the watch
        }
        String globalId = GlobalWrites.transaction();
        if (effects != null && StringUtils.hasLength(globalId) && !globalId.equals(callersGlobalId)) {
            effects.global().adopt(globalId);
        }
        if (owns) {
            CommitCallbacks.follow(execution);
        }
        try {
            Object value = invocation.proceed();
            if (owns || effects != null && watch != null) {
                flush(status, effects != null);
            }
            // PostgreSQL can tell most while the transaction is open.
            if (owns && !status.isRollbackOnly() && changesOnlyRows() && !execution.maySucceed(value)) {
                execution.effects().ifPresent(Effects::resolveDoubts);
            }
            methodReturned(value);
            return value;
        } catch (Throwable failure) {
            if (status != null && !transaction.attribute().rollbackOn(failure) && execution.isRetryable(failure)
                    && transaction.mayRollBack(status, failure)) {
                status.setRollbackOnly();
            }
            if (effects != null && watch != null && !owns) {
                flushForCaller(failure);
            }
            throw failure;
        }
    }

    /** Follows the transaction in which the method runs now. */
    void watchTransaction() {
        ranBefore |= watch != null && watch.ending() != Ending.ROLLED_BACK;
        returned = false;
        watch = TransactionWatch.start();
    }

    void methodReturned(Object value) {
        returnedValue = value;
        returned = true;
    }

    void endWithFailure(Throwable failure) {
        leaveCallersTransaction();
        AttemptEnd failed = execution.failure(failure);
        // Once the method has returned, an exception despite a commit is from a callback after that commit.
        boolean hasValue = returned && watch != null && !execution.method().returnsFuture();
        finish(hasValue ? execution.returnedToFinish(returnedValue) : failed, failed);
    }

    /** Returns what the caller gets. */
    Object endWithValue(Object value) {
        if (value instanceof LateReply late) {
            return endWithLateReply(late);
        }
        if (watch != null && watch.ending() != Ending.COMMITTED) {
            execution.effects().filter(effects -> effects.writes() == Writes.POSSIBLE)
                    .ifPresent(Effects::resolveDoubts);
            succeedsWithoutWrites = execution.effects().filter(effects -> effects.writes() == Writes.NONE).isPresent()
                    && execution.maySucceed(value);
        }
        leaveCallersTransaction();
        if (execution.method().returnsFuture() && value instanceof CompletionStage<?> stage) {
            if (watch == null || watch.ending() == Ending.COMMITTED) {
                return execution.finishLater(stage);
            }
            // The caller may wait for the future inside its transaction, so the future cannot wait for the commit.
            execution.detach();
            return stage.whenComplete(this::completed);
        }
        AttemptEnd end = execution.returnedToFinish(value);
        finish(end, end);
        return value;
    }

    /** The record cannot wait for both a reply and a caller's transaction, so the thread then waits for the former. */
    private Object endWithLateReply(LateReply late) {
        if (watch == null || watch.ending() != null) {
            return execution.finishLater(late, watch == null ? TransactionEnd.COMMITTED
                    : transactionEnd(watch.ending(), true));
        }
        Object reply;
        try {
            reply = late.await();
        } catch (RuntimeException overdue) {
            endWithFailure(overdue);
            throw overdue;
        }
        return endWithValue(reply);
    }

    private void leaveCallersTransaction() {
        if (watch == null || watch.ending() != null) {
            return;
        }
        if (execution.method().isStepInTransaction()) {
            watch = null; // its result must outlast a rollback, and its request refuses its rows
            return;
        }
        if (changesOnlyRows() && !succeedsWithoutWrites) {
            execution.effects().ifPresent(Effects::resolveDoubts);
        }
        boolean mayHaveOpenWrites = execution.effects().map(Effects::hasOpenWrites).orElse(true);
        boolean hasSteps = execution.method().hasSteps();
        if (!AttemptRules.waitsForCaller(mayHaveOpenWrites, succeedsWithoutWrites, hasSteps)) {
            watch = null;
            if (execution.effects().filter(Effects::hasOpenWrites).isPresent()) {
                LOG.error("Operation '{}' cannot finish while a step waits for its caller's transaction. Call it "
                        + "outside a transaction, or give its steps REQUIRES_NEW.", execution.method().name());
            }
        }
    }

    private boolean changesOnlyRows() {
        return execution.method().effects() == DeclaredEffects.DATABASE;
    }

    /** If JPA violates a constraint here, that is a rollback. During the commit, the outcome would be unknown. */
    private static void flush(TransactionStatus status, boolean allSessions) {
        if (status != null && status.isRollbackOnly()) {
            return;
        }
        try {
            if (status != null) {
                status.flush();
            }
            if (allSessions) {
                DeferredWrites.flush();
            }
        } catch (RuntimeException failure) {
            if (status != null) {
                status.setRollbackOnly();
            }
            throw failure;
        }
    }

    /** The caller may catch the exception and commit what the method has left in its sessions. */
    private static void flushForCaller(Throwable failure) {
        try {
            DeferredWrites.flush();
        } catch (RuntimeException again) {
            // A session that cannot be flushed cannot be committed either.
            failure.addSuppressed(again);
        }
    }

    private void completed(Object value, Throwable failure) {
        boolean wrapped = failure instanceof CompletionException && failure.getCause() != null;
        AttemptEnd end = failure == null ? execution.returnedToFinish(value)
                : execution.failure(wrapped ? failure.getCause() : failure);
        finishAfterTransaction(end, end, false);
    }

    private void finish(AttemptEnd ifCommitted, AttemptEnd otherwise) {
        if (watch == null) {
            execution.finish(ifCommitted, TransactionEnd.COMMITTED);
            return;
        }
        boolean isOwn = watch.ending() != null;
        if (!isOwn) {
            execution.detach();
        }
        finishAfterTransaction(ifCommitted, otherwise, isOwn);
    }

    private void finishAfterTransaction(AttemptEnd ifCommitted, AttemptEnd otherwise, boolean isOwn) {
        watch.whenEnded(ending -> {
            TransactionEnd end = transactionEnd(ending, isOwn);
            execution.finish(end == TransactionEnd.COMMITTED ? ifCommitted : otherwise, end);
        });
    }

    private TransactionEnd transactionEnd(Ending ending, boolean isOwn) {
        return ranBefore && ending == Ending.ROLLED_BACK ? TransactionEnd.UNDECIDED
                : AttemptRules.transactionEnd(ending, isOwn, succeedsWithoutWrites);
    }
}
