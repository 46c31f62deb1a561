// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The effects that one attempt has had although it does not declare them, and its tasks that may still add one. Any
 * thread may call it. An effect either counts before the attempt frees its key, or it is refused.
 */
public final class SeenEffects {
    /** How long a failed attempt waits for its tasks. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(2);
    private static final String WRITE_OF_TASK = "a write on another thread";

    private enum Phase { RUNNING, DECIDED, FREED }

    private final String operation;
    /** Not a monitor, because a mark waits for the store. */
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition taskEnded = lock.newCondition();
    private volatile Phase phase = Phase.RUNNING;
    private int count;
    private String first;
    private int pendingTasks;
    private int writingTasks;

    public SeenEffects(String operation) {
        this.operation = operation;
    }

    /** The method starts. Retry advice may call it more than once. */
    public void reopen() {
        phase = Phase.RUNNING;
    }

    public boolean isFreed() {
        return phase == Phase.FREED;
    }

    /** Marks the record before an effect, unless its result is decided. Throws if the effect must not start. */
    public void mark(Runnable record) {
        run(() -> {
            checkNotFreed();
            if (phase == Phase.RUNNING) {
                record.run();
            }
        });
    }

    /** Counts an effect. Throws if it must not start. */
    public void add(String effect) {
        run(() -> {
            checkNotFreed();
            addPast(effect);
        });
    }

    /** Counts an effect that can no longer be stopped. */
    public void addPast(String effect) {
        run(() -> first = count++ == 0 ? effect : first);
    }

    /** An effect that was added has not happened. */
    public void withdraw() {
        run(() -> count--);
    }

    public void taskSubmitted() {
        run(() -> pendingTasks++);
    }

    public void taskEnded() {
        run(() -> {
            pendingTasks--;
            taskEnded.signalAll();
        });
    }

    /** A task's write counts from now on, until {@link #endWriting} knows better. Throws if it must not follow. */
    public void startWriting() {
        run(() -> {
            checkNotFreed();
            writingTasks++;
        });
    }

    public void endWriting(boolean mayHaveWritten) {
        run(() -> {
            writingTasks--;
            if (mayHaveWritten) {
                addPast(WRITE_OF_TASK);
            }
            taskEnded.signalAll();
        });
    }

    /** Returns the first effect, or null. */
    public String first() {
        return get(() -> count > 0 ? first : writingTasks > 0 ? WRITE_OF_TASK : null);
    }

    /**
     * Returns the first effect or else {@code known}, which may be null. If there is none and a retry may run, later
     * effects are refused. So it first waits a moment for the tasks, except for those that cannot end before it.
     */
    public String conclude(boolean retryMayRun, String known, int endlessTasks) {
        return get(() -> {
            if (retryMayRun && known == null) {
                awaitTasks(endlessTasks);
            }
            String effect = first() != null ? first() : known;
            phase = retryMayRun && effect == null ? Phase.FREED : Phase.DECIDED;
            return effect;
        });
    }

    private void awaitTasks(int endless) {
        try {
            long left = MAX_WAIT.toNanos();
            while (count == 0 && (pendingTasks > endless || writingTasks > endless) && left > 0) {
                left = taskEnded.awaitNanos(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkNotFreed() {
        if (isFreed()) {
            throw new IllegalStateException("Nebis has stopped an effect of operation '" + operation + "', because "
                    + "that has failed, and its retry would repeat the effect. If it may be repeated, wrap it in "
                    + "IdempotentContext.current().withoutEffect().");
        }
    }

    private void run(Runnable action) {
        get(() -> {
            action.run();
            return null;
        });
    }

    private <T> T get(Supplier<T> action) {
        lock.lock();
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }
}
