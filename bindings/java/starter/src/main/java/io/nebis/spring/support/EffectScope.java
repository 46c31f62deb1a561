// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** Says for which attempt this thread's effects count: its own, or else that of its task or its Mono. */
public final class EffectScope {
    private static final ThreadLocal<CallingAttempt> CARRIED = new ThreadLocal<>();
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
        return CurrentAttempt.get() instanceof CallingAttempt own ? own : CARRIED.get();
    }

    /** Returns this thread's task, or the attempt of its Mono, or null. */
    public static CallingAttempt carried() {
        return CARRIED.get();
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
            if (CARRIED.get() instanceof Task task) {
                task.withoutWrites(work);
            } else {
                work.run();
            }
        } finally {
            restore.run();
        }
    }

    /** This thread works for a task or a Mono, which may be null, until the result is run. */
    public static Runnable enter(CallingAttempt scope, boolean isExempt) {
        CallingAttempt before = CARRIED.get();
        CallingAttempt exemptBefore = EXEMPT.get();
        CARRIED.set(scope);
        EXEMPT.set(isExempt ? scope : exemptBefore == scope ? null : exemptBefore);
        return () -> {
            CARRIED.set(before);
            EXEMPT.set(exemptBefore);
        };
    }

    /** Runs work in such a scope. */
    public static void runIn(CallingAttempt scope, boolean isExempt, Runnable work) {
        Runnable leave = enter(scope, isExempt);
        try {
            work.run();
        } finally {
            leave.run();
        }
    }
}
