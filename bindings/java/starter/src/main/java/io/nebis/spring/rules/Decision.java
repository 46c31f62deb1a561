// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.jni.Certainty;

/**
 * What becomes of an attempt's record.
 *
 * @param certainty what the engine is told. With {@link Certainty#UNLISTED}, it applies its lists, or asks a
 *     coordinator or the steps.
 */
public record Decision(Action action, Certainty certainty, Reason reason) {
    /** What the attempt does with its key. */
    public enum Action {
        /** Retries get the value or the exception. */
        STORE,
        /** The caller and every retry learn only that the work has committed. */
        REPORT_COMMIT,
        /** The caller gets its exception, and every retry learns only that the work has committed. */
        REPORT_COMMIT_TO_RETRIES,
        /** A retry runs. */
        FREE,
        /** No retry runs until the record is settled, even if a transaction is rolled back. */
        HOLD,
        /** The engine's own settings say what a retry does. */
        LEAVE_TO_ENGINE;

        /** Returns whether the record says only that the work has committed. */
        public boolean storesOnlyCommit() {
            return this == REPORT_COMMIT || this == REPORT_COMMIT_TO_RETRIES;
        }

        /** Returns the action that follows from a certainty alone. */
        public static Action of(Certainty certainty) {
            return switch (certainty) {
                case DONE, REJECTED -> STORE;
                case NOT_EXECUTED -> FREE;
                case UNKNOWN, UNLISTED -> LEAVE_TO_ENGINE;
            };
        }
    }

    /** Why the attempt ends so, where that changes a warning or the stored text. */
    public enum Reason {
        EVIDENT, DECLARATION, HALF_DONE, DOUBTFUL_WRITE, EXCEPTION_AFTER_WRITE, SEEN_EFFECT, OTHER
    }
}
