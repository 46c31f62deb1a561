// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/** Lets a test reset and observe the protected methods. The bean exists only if spring-test is on the class path. */
public interface IdempotentRecords {
    /** Deletes all records of this application's operations, so that every key runs again. */
    void clear();

    /** Returns how many calls have got a stored response, value or exception since the start or {@link #clear}. */
    long replays();

    /** Fails the next call of a step, such as "checkout.charge", that gets this far. */
    default void failStep(String step, StepFault fault) {
        throw new UnsupportedOperationException("this implementation has no steps");
    }
}
