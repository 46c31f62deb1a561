// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

/** Carries the caller into an executor's tasks. Only Nebis sees it there, so a task gains no permission. */
public final class TaskCallers {
    /** A resolver may itself use an executor. */
    private static final ThreadLocal<Boolean> IS_SEARCHING = new ThreadLocal<>();

    /** Null unless a method needs it, because finding a caller can cost a round trip. */
    private volatile Callers callers;

    void enable(Callers finder) {
        callers = finder;
    }

    /** This is no TaskDecorator, because such a bean would make Spring Boot ignore the application's own. */
    public Runnable decorate(Runnable task) {
        if (callers == null || IS_SEARCHING.get() != null) {
            return task;
        }
        IS_SEARCHING.set(true);
        try {
            Submitter submitter = new Submitter(callers);
            return () -> submitter.run(task);
        } finally {
            IS_SEARCHING.remove();
        }
    }
}
