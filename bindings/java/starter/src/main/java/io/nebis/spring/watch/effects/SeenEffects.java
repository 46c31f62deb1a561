// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The effects that one attempt has had although it does not declare them, and its tasks that may still add one. Any
 * thread may call it. No task is stopped, so the key is not freed before all of them have ended.
 */
public final class SeenEffects {
    /** How long a caller waits for the tasks of a failed attempt, and a task for its attempt's commit. */
    public static final Duration SHORT_WAIT = Duration.ofSeconds(2);

    private static final String WRITE_OF_TASK = "a write on another thread";

    /** The effects of one source, which the first of them names. */
    private record Counted(String effect, int count) { }

    private record Commit(Thread thread, CompletableFuture<Void> ended) { }

    /** Not a monitor, because a mark waits for the store. */
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<Object, Counted> effects = new LinkedHashMap<>(0);
    private volatile Commit commit;
    /** Completes when the tasks can no longer change the decision. It is null until the attempt waits for that. */
    private CompletableFuture<Void> settled;
    /** The tasks that cannot end before the decision. */
    private int endlessTasks;
    private int pendingTasks;
    private int writingTasks;
    private boolean isDecided;

    /** The method starts. Retry advice may call it more than once. */
    public void reopen() {
        resumeTasks();
        run(() -> {
            isDecided = false;
            settled = null;
        });
    }

    /** This thread's transaction holds the record, which can get no mark. So effects wait a moment for its end. */
    public void pauseTasks() {
        commit = new Commit(Thread.currentThread(), new CompletableFuture<>());
    }

    public void resumeTasks() {
        Commit paused = commit;
        if (paused != null) {
            paused.ended().complete(null);
        }
    }

    /** Marks the record before an effect, unless its result is decided. Throws if the effect must not start. */
    public void mark(Runnable record) {
        Commit paused = commit;
        if (paused != null && paused.thread() != Thread.currentThread()) {
            within(SHORT_WAIT, paused.ended()).join();
        }
        run(() -> {
            if (!isDecided) {
                record.run();
            }
        });
    }

    /** Counts an effect of a source, such as a nested attempt. */
    public void add(Object source, String effect) {
        run(() -> effects.merge(source, new Counted(effect, 1),
                (known, one) -> new Counted(known.effect(), known.count() + 1)));
    }

    /** One effect of the source has not happened. */
    public void withdrawOne(Object source) {
        run(() -> effects.computeIfPresent(source,
                (same, known) -> known.count() == 1 ? null : new Counted(known.effect(), known.count() - 1)));
    }

    /** No effect of the source has happened. */
    public void withdrawAll(Object source) {
        run(() -> effects.remove(source));
    }

    public void taskSubmitted() {
        run(() -> pendingTasks++);
    }

    public void taskEnded() {
        run(() -> pendingTasks--);
    }

    /** A task's write counts from now on, until {@link #endWriting} knows better. */
    public void startWriting() {
        run(() -> writingTasks++);
    }

    public void endWriting(boolean mayHaveWritten) {
        run(() -> {
            writingTasks--;
            if (mayHaveWritten) {
                add(this, WRITE_OF_TASK);
            }
        });
    }

    /** Returns whether a task, apart from so many, could still have the attempt's first effect. */
    public boolean awaitsTasks(int endless) {
        return get(() -> effects.isEmpty() && Math.max(pendingTasks, writingTasks) > endless);
    }

    /** Completes once {@link #awaitsTasks} is false, or after the limit. Its callbacks must run on another thread. */
    public CompletableFuture<Void> whenTasksSettle(int endless, Duration limit) {
        resumeTasks();
        return within(limit, get(() -> {
            endlessTasks = endless;
            settled = new CompletableFuture<>();
            return settled;
        }));
    }

    /** Waits a moment for the tasks, unless the attempt has already done so. Returns {@link #awaitsTasks}. */
    public boolean outlastsWait(int endless) {
        if (get(() -> settled == null && awaitsTasks(endless))) {
            whenTasksSettle(endless, SHORT_WAIT).join();
        }
        return awaitsTasks(endless);
    }

    /** Returns the first effect or else {@code otherwise}, which may be null. Later effects need no mark. */
    public String conclude(String otherwise) {
        return get(() -> {
            isDecided = true;
            return !effects.isEmpty() ? effects.values().iterator().next().effect()
                    : writingTasks > 0 ? WRITE_OF_TASK : otherwise;
        });
    }

    private static CompletableFuture<Void> within(Duration limit, CompletableFuture<Void> event) {
        return event.completeOnTimeout(null, limit.toMillis(), TimeUnit.MILLISECONDS);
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
            T result = action.get();
            boolean isSettled = !effects.isEmpty() || Math.max(pendingTasks, writingTasks) <= endlessTasks;
            if (settled != null && isSettled) {
                settled.complete(null);
            }
            return result;
        } finally {
            lock.unlock();
        }
    }
}
