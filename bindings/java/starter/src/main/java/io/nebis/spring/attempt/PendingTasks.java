// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.support.Workers;
import io.nebis.spring.watch.effects.SeenEffects;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** What one attempt does about the tasks that have not ended when its method has. Any of them may have an effect. */
public final class PendingTasks {
    private static final Log LOG = LogFactory.getLog(PendingTasks.class);
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);
    private static final Semaphore OPEN_CALLS = new Semaphore(1024);
    private static final Executor FINISHERS = Workers.create("nebis-tasks", 4, PendingTasks.class.getClassLoader());

    private final OutsideEffects outside;
    private final IdempotentMethod method;

    PendingTasks(OutsideEffects outside, IdempotentMethod method) {
        this.outside = outside;
        this.method = method;
    }

    /** Returns whether a task could still have an effect that would hold the key. */
    public boolean exist() {
        return method.mayHold() && outside.seen().awaitsTasks(endless());
    }

    /** Their effects wait a moment, until this thread has ended the transaction that has the record. */
    public void pause() {
        outside.pauseTasks();
    }

    /** Waits a moment for them. Returns whether some are left. */
    boolean outlastWait() {
        return outside.seen().outlastsWait(endless());
    }

    /** The same wait without blocking. */
    CompletableFuture<Void> afterWait() {
        return outside.seen().whenTasksSettle(endless(), SeenEffects.SHORT_WAIT);
    }

    /** Leaves the call open, so that a retry gets "in progress", and finishes it after them. Returns false if not. */
    boolean postpone(Runnable finish) {
        if (!outlastWait() || !OPEN_CALLS.tryAcquire()) {
            return false;
        }
        outside.seen().whenTasksSettle(endless(), LONGEST_WAIT).thenRunAsync(finish, FINISHERS)
                .whenComplete((unused, failure) -> {
                    OPEN_CALLS.release();
                    if (failure != null) {
                        LOG.error("Operation '" + method.name() + "': the result could not be recorded", failure);
                    }
                });
        return true;
    }

    /** A task cannot end while it decides. */
    private int endless() {
        return SubmittedTask.isRunningFor(outside) ? 1 : 0;
    }
}
