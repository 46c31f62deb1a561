// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

/** The transaction in which a request calls its steps. Each method is called on the step's thread. */
public interface StepTransaction {
    /** For a request without a transaction. */
    StepTransaction NONE = new StepTransaction() { };

    /** Throws if the step must not run. */
    default void beforeStep(String step) { }

    /**
     * The step has run, and its result is about to be recorded. Returns whether it has written in this transaction.
     * {@code canSaySo} is false if that result cannot carry a mark.
     */
    default boolean beforeRecord(boolean canSaySo) {
        return false;
    }

    /** The step has returned or thrown. Throws if its writes have failed. */
    default void afterStep() { }

    /** Returns whether a step has written a row that no retry could either replay or write again. */
    default boolean hasUnmarkedWriteOfStep() {
        return false;
    }
}
