// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** Says for which attempt this thread's effects count: its own, or else the one that has submitted its task. */
public final class EffectScope {
    private static final ThreadLocal<Task> TASK = new ThreadLocal<>();
    /** What {@link #current} returned when its plain calls stopped counting. */
    private static final ThreadLocal<CallingAttempt> EXEMPT = new ThreadLocal<>();

    /** Work that an attempt has passed to one of Spring's executors. */
    public interface Task extends CallingAttempt {
        /** Returns the attempt's context, or null once no retry can repeat the task. */
        Object context();

        /** Runs work whose writes do not count. */
        void withoutWrites(Runnable work);
    }

    private EffectScope() { }

    /** Returns null if this thread works for no attempt. */
    public static CallingAttempt current() {
        return CurrentAttempt.get() instanceof CallingAttempt own ? own : TASK.get();
    }

    /** Returns whether this thread's plain calls are no effect of {@link #current}. */
    public static boolean isExempt() {
        return EXEMPT.get() != null && EXEMPT.get() == current();
    }

    /** Exempts this thread's plain calls, until the result is run. Those of a nested protected method still count. */
    public static Runnable exemptCalls() {
        CallingAttempt before = EXEMPT.get();
        EXEMPT.set(current());
        return () -> EXEMPT.set(before);
    }

    /** Runs work whose plain calls do not count. In a task, neither do its writes. */
    public static void withoutEffect(Runnable work) {
        Runnable restore = exemptCalls();
        try {
            if (TASK.get() != null) {
                TASK.get().withoutWrites(work);
            } else {
                work.run();
            }
        } finally {
            restore.run();
        }
    }

    /** Runs a task's work on this thread. */
    public static void runIn(Task task, Runnable work) {
        Task before = TASK.get();
        TASK.set(task);
        try {
            work.run();
        } finally {
            TASK.set(before);
        }
    }
}
