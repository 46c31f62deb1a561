// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.jni.Certainty;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts.Circumstance;

/** The answer of one of the {@link AttemptRules}. */
enum Verdict {
    /** A retry runs. */
    FREE,
    /** Retries get the value or the exception. */
    STORE,
    /** Retries get the exception, and the record counts as a refusal. */
    STORE_REFUSAL,
    /** The key is held, unless the method accepts repeats. */
    UNKNOWN,
    /** The engine decides by its lists, a coordinator or the request's steps. */
    ASK_ENGINE,
    /** {@link #FREE}, {@link #STORE} and so on, as the application has declared for the exception. */
    AS_DECLARED,
    /** The caller and every retry learn only that the work has committed. */
    REPORT_COMMIT,
    /** The same, but the caller gets its exception. */
    REPORT_COMMIT_TO_RETRIES,
    /** The key stays held even if the global transaction is rolled back. */
    HOLD,
    /** Recovery decides, once the global transaction has ended. */
    LEAVE_OPEN;

    /** The engine's settings say what follows an evident end. It also applies a list itself, and words its answer. */
    Decision forReason(EndedAttempt attempt, Reason reason) {
        Certainty certainty = certainty(attempt);
        if (reason == Reason.EVIDENT) {
            return new Decision(Action.of(certainty), certainty, reason);
        }
        return reason == Reason.DECLARATION && attempt.has(Circumstance.LISTED)
                ? new Decision(Action.of(certainty), Certainty.UNLISTED, reason) : given(attempt, reason);
    }

    Decision given(EndedAttempt attempt, Reason reason) {
        Certainty certainty = certainty(attempt);
        Action action = switch (this) {
            case REPORT_COMMIT -> Action.REPORT_COMMIT;
            case REPORT_COMMIT_TO_RETRIES -> Action.REPORT_COMMIT_TO_RETRIES;
            case HOLD -> Action.HOLD;
            case LEAVE_OPEN -> Action.LEAVE_TO_ENGINE;
            default -> certainty == Certainty.UNKNOWN && attempt.mayHold() ? Action.HOLD : Action.of(certainty);
        };
        return new Decision(action, certainty, reason);
    }

    private Certainty certainty(EndedAttempt attempt) {
        return switch (this) {
            case FREE -> Certainty.NOT_EXECUTED;
            case STORE, REPORT_COMMIT, REPORT_COMMIT_TO_RETRIES -> Certainty.DONE;
            case STORE_REFUSAL -> Certainty.REJECTED;
            case UNKNOWN -> Certainty.UNKNOWN;
            case ASK_ENGINE -> Certainty.UNLISTED;
            case HOLD, LEAVE_OPEN -> attempt.answer().certainty();
            case AS_DECLARED -> switch (attempt.facts().declaration()) {
                case RETRY, MARKED_NOT_EXECUTED -> Certainty.NOT_EXECUTED;
                case REFUSAL -> Certainty.REJECTED;
                case UNKNOWN -> Certainty.UNKNOWN;
                case DONE -> Certainty.DONE;
                case LEFT_TO_ENGINE, GENERAL_RETRY, NONE -> Certainty.UNLISTED;
            };
        };
    }
}
