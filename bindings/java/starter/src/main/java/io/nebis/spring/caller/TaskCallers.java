// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

/** Carries the caller into an executor's tasks. Only Nebis sees it there, so a task gains no permission. */
public final class TaskCallers {
    /** A resolver may itself use an executor. */
    private static final ScopedValue<Boolean> IS_SEARCHING = ScopedValue.newInstance();

    /** Null unless a method needs it, because finding a caller can cost a round trip. */
    private volatile Callers callers;

    void enable(Callers finder) {
        callers = finder;
    }

    /** This is no TaskDecorator, because such a bean would make Spring Boot ignore the application's own. */
    public Runnable decorate(Runnable task) {
        if (callers == null || IS_SEARCHING.isBound()) {
            return task;
        }
        Submitter submitter = ScopedValue.where(IS_SEARCHING, true).call(() -> new Submitter(callers));
        return () -> submitter.run(task);
    }
}
