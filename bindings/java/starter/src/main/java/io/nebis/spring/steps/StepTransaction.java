// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

/** The transaction in which a request calls its steps. Each method gets the step's name, on the step's thread. */
public interface StepTransaction {
    /** For a request without a transaction. */
    StepTransaction NONE = new StepTransaction() { };

    /** Throws if the step must not run. */
    default void beforeStep(String step) { }

    /** The step has run, and its result is about to be recorded. */
    default void beforeRecord(String step) { }

    /** The step has returned or thrown. Throws if the request must fail instead. */
    default void afterStep(String step) { }

    /** Returns whether a step has written a row that its replay would not write again. */
    default boolean hasWriteOfStep() {
        return false;
    }
}
