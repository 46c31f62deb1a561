// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.steps.StepTransaction;
import io.nebis.spring.watch.effects.Effects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Lets an attempt's steps run only while its transaction can still keep their values, and notes which ones write. */
final class StepGuard implements StepTransaction {
    private static final Logger LOG = LoggerFactory.getLogger(StepGuard.class);

    /** {@code connection} is Spring's holder, which a further transaction replaces on the thread while it lasts. */
    private record Open(TransactionStatus status, Thread thread, Object connection) { }

    private final Execution execution;
    private final StepsPlan plan;
    private final Effects effects;
    /** Null while no step may start. */
    private volatile Open open;
    private volatile boolean hasUnmarkedWrite;
    private volatile RuntimeException failedFlush;

    StepGuard(Execution execution, StepsPlan plan) {
        this.execution = execution;
        this.plan = plan;
        effects = execution.effects().orElseThrow();
    }

    void open(TransactionStatus status) {
        open = new Open(status, Thread.currentThread(), connection());
    }

    void close() {
        open = null;
    }

    @Override
    public void beforeStep(String step) {
        Open current = open;
        if (current == null) {
            throw logged("has called the step '" + step + "' after its transaction, so the step has not run. Call it "
                    + "in the method, or before the commit.");
        }
        flush(current);
        // Asking a lazy connection before its first statement would choose its database.
        boolean isRouted = plan.routes() && (!plan.connectsLazily() || effects.hasOpenWrites());
        if (isRouted && current.connection() == connection()) {
            isInOwnDatabase();
        }
    }

    @Override
    public boolean beforeRecord(boolean canSaySo) {
        Open current = open;
        if (current == null) {
            return false;
        }
        try {
            flush(current);
        } catch (RuntimeException failure) {
            failedFlush = failure; // the step has had its effect, so its result is still recorded
        }
        if (failedFlush == null && !effects.hasOpenWritesOfStep()) {
            return false;
        }
        // A further transaction may commit alone, and a second run would then write the row twice.
        if (canSaySo && current.connection() == connection()) {
            return true;
        }
        hasUnmarkedWrite = true;
        try {
            execution.call().markOwnEffect();
        } catch (NativeException unavailable) {
            LOG.debug("The request's end reports the write of its step again", unavailable);
        }
        return false;
    }

    @Override
    public void afterStep() {
        RuntimeException failure = failedFlush;
        if (failure != null) {
            failedFlush = null;
            throw failure;
        }
    }

    @Override
    public boolean hasUnmarkedWriteOfStep() {
        return hasUnmarkedWrite;
    }

    /** Throws in place of returning false, unless a step may have had an effect whose rows must still commit. */
    boolean isInOwnDatabase() {
        if (plan.database().isInCurrentTransaction()) {
            return true;
        }
        IdempotentException routed = logged("has steps, but its transaction was routed to another database than that "
                + "of its records. Move @Transactional to the steps, and remove its effects.");
        if (!execution.call().hasStepEffects()) {
            throw routed;
        }
        return false;
    }

    IdempotentException misconfigured(String problem) {
        return new IdempotentException("misconfigured", "operation '" + execution.method().name() + "' " + problem, 0,
                null, null);
    }

    /** JPA and MyBatis hold writes back, which would then count for whatever runs next. */
    private static void flush(Open current) {
        if (current.thread() == Thread.currentThread() && !current.status().isRollbackOnly()) {
            DeferredWrites.flush();
        }
    }

    private Object connection() {
        return TransactionSynchronizationManager.getResource(plan.transaction().dataSource());
    }

    /** A callback or a catch block may hide the exception. */
    private IdempotentException logged(String problem) {
        IdempotentException failure = misconfigured(problem);
        LOG.error("The {}", failure.getMessage());
        return failure;
    }
}
