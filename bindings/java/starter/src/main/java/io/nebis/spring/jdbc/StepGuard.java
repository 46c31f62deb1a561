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

/** Lets an attempt's steps run only while its transaction can still keep their values, and lets them write no row. */
final class StepGuard implements StepTransaction {
    private static final Logger LOG = LoggerFactory.getLogger(StepGuard.class);

    /** {@code connection} is Spring's holder, which a further transaction replaces on the thread while it lasts. */
    private record Open(TransactionStatus status, Thread thread, Object connection) { }

    private final Execution execution;
    private final StepsPlan plan;
    private final Effects effects;
    /** Null while no step may start. */
    private volatile Open open;
    private volatile IdempotentException writeOfStep;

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
        checkNoWriteOfStep();
        flush(current);
        // Asking a lazy connection before its first statement would choose its database.
        boolean isRouted = plan.routes() && (!plan.connectsLazily() || effects.hasOpenWrites());
        if (isRouted && current.connection() == connection()) {
            checkDatabase();
        }
    }

    /** Once the step has its record, a retry would commit without the row. So a crash must find the request stopped. */
    @Override
    public void beforeRecord(String step) {
        if (writeOfStep != null || !effects.hasOpenWritesOfStep()) {
            return;
        }
        writeOfStep = logged("has failed, because its step '" + step + "' has written in its transaction. A retry "
                + "replays the step, and would lose that row. Return the value from the step, and write it in the "
                + "method. Then accept the stopped request (see docs/operate/troubleshoot.md).");
        try {
            execution.call().markOwnEffect();
        } catch (NativeException unavailable) {
            writeOfStep.addSuppressed(unavailable); // the request's end reports it again
        }
    }

    @Override
    public void afterStep(String step) {
        Open current = open;
        if (current != null) {
            flush(current);
            beforeRecord(step);
        }
        checkNoWriteOfStep();
    }

    @Override
    public boolean hasWriteOfStep() {
        return writeOfStep != null;
    }

    /** The method may have caught the exception. */
    void checkNoWriteOfStep() {
        if (writeOfStep != null) {
            throw writeOfStep;
        }
    }

    void checkDatabase() {
        if (!plan.database().isInCurrentTransaction()) {
            throw misconfigured("has steps, but its transaction was routed to another database than that of its "
                    + "records. Move @Transactional to the steps, and remove its effects.");
        }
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
