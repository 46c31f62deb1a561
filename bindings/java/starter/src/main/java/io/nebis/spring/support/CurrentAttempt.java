// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** Holds the attempt of the innermost protected method on this thread, for the public API and for the code below it. */
public final class CurrentAttempt {
    private static final ThreadLocal<Object> CURRENT = new ThreadLocal<>();

    private CurrentAttempt() { }

    /** Returns null outside a protected method. */
    public static Object get() {
        return CURRENT.get();
    }

    /** Takes null or what {@link #get} returned when the attempt leaves the thread. */
    public static void set(Object attempt) {
        CURRENT.set(attempt);
    }

    /** Runs a task with an attempt on this thread. */
    public static void runWith(Object attempt, Runnable task) {
        Object outer = CURRENT.get();
        CURRENT.set(attempt);
        try {
            task.run();
        } finally {
            CURRENT.set(outer);
        }
    }
}
