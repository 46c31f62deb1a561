// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.jni.Certainty;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.Writes;

/**
 * The questions that one of the {@link AttemptRules} can ask about an attempt.
 *
 * @param answer the answer so far, which only an amendment can ask about
 */
record EndedAttempt(Facts facts, Writes writes, Decision answer) {
    EndedAttempt answered(Decision decision) {
        return new EndedAttempt(facts, writes, decision);
    }

    boolean has(Circumstance circumstance) {
        return facts.has(circumstance);
    }

    boolean is(Contract contract) {
        return facts.contract() == contract;
    }

    boolean is(Exit exit) {
        return facts.exit() == exit;
    }

    boolean is(Declaration declaration) {
        return facts.declaration() == declaration;
    }

    boolean is(Writes state) {
        return writes == state;
    }

    boolean mayHold() {
        return has(Circumstance.MAY_HOLD);
    }

    boolean isDatabase() {
        return is(Contract.DATABASE) || is(Contract.DATABASE_STEP);
    }

    boolean changesOnlyRows() {
        return isDatabase() || is(Contract.BEFORE_EFFECT);
    }

    boolean hasSteps() {
        return is(Contract.STEPS) || is(Contract.STEPS_WITHOUT_EFFECT);
    }

    boolean commitsValueWithRecord() {
        return has(Circumstance.COMMITS_WITH_RECORD) && facts.exit().isValue();
    }

    boolean cannotTellWrites() {
        return is(Writes.UNWATCHED) || is(Writes.IN_DOUBT);
    }

    boolean returnedFailure() {
        return is(Exit.FAILURE_VALUE) || is(Exit.ERROR_STATUS) || is(Exit.RETRY_STATUS);
    }

    /** Returns whether the value is final although nothing was written. A step's request may have acted on any. */
    boolean succeededWithoutWrite() {
        if (!facts.keepsValue() || is(Exit.FALLBACK)) {
            return false;
        }
        boolean isSuccess = is(Contract.DATABASE) ? is(Exit.SUCCESS) : !returnedFailure();
        return is(Contract.DATABASE_STEP) || isSuccess && facts.transaction() != TransactionEnd.OWN_ROLLBACK;
    }

    /** Returns whether the transaction's end is not known, or its rollback has undone the value. */
    boolean hasLostTransaction() {
        return facts.transaction() == TransactionEnd.UNDECIDED || facts.exit().isValue() && !facts.keepsValue();
    }

    /** A declaration is about the exception, and cannot say whether a commit went through. */
    boolean threwDeclaredException() {
        boolean mayHaveCommitted =
                facts.transaction() == TransactionEnd.UNDECIDED && !(changesOnlyRows() && is(Writes.NONE));
        return !facts.exit().isValue() && facts.declaration().decides() && !mayHaveCommitted;
    }

    /** Returns whether a failure that says nothing about the request has stopped the rest of its rows. */
    boolean wasInterrupted() {
        boolean needsAllRows = is(Contract.DATABASE) || is(Contract.DATABASE_STEP) && !facts.exit().isValue();
        boolean failedInDatabase = has(Circumstance.TRANSIENT_DATABASE_FAILURE) && facts.exit().isFailure();
        boolean failedBeforeCompletion = facts.progress() == Progress.INCOMPLETE && is(Exit.TEMPORARY_EXCEPTION);
        return needsAllRows && (failedInDatabase || failedBeforeCompletion);
    }

    /** Such a failure overrules a declared retry, but no other declaration. */
    boolean failedAfter(Progress progress) {
        boolean isSettledByApplication = switch (facts.declaration()) {
            case MARKED_NOT_EXECUTED, REFUSAL, UNKNOWN, DONE -> true;
            case NONE, RETRY, GENERAL_RETRY, LEFT_TO_ENGINE -> false;
        };
        return facts.progress() == progress && facts.exit().isFailure() && !is(Writes.NONE) && !isSettledByApplication;
    }

    boolean failedTemporarily() {
        return is(Exit.TEMPORARY_EXCEPTION) || has(Circumstance.TRANSIENT_DATABASE_FAILURE);
    }

    boolean isPlainExternalException() {
        return (is(Contract.EXTERNAL) || is(Contract.BEFORE_EFFECT)) && is(Exit.EXCEPTION) && is(Declaration.NONE);
    }

    /** The writes are then those outside the global transaction. */
    boolean isGlobalRollback() {
        return has(Circumstance.GLOBAL_ROLLBACK);
    }

    boolean isGlobalUndecided() {
        return has(Circumstance.GLOBAL_UNDECIDED) && !isGlobalRollback();
    }

    /** A resumed method may fail only because it lacks its HTTP request or login. That must not refuse the request. */
    boolean mayMissItsRequest() {
        return has(Circumstance.RESUMED) && !has(Circumstance.EXPLAINED) && !isGlobalRollback() && !isGlobalUndecided();
    }

    boolean wouldBeFinal() {
        Action action = answer.action();
        return action == Action.STORE || action == Action.REPORT_COMMIT;
    }

    boolean wouldFree() {
        return answer.action() == Action.FREE;
    }

    boolean wouldAskEngine() {
        return answer.certainty() == Certainty.UNLISTED;
    }

    /** After a global rollback, the engine frees every key that is not held, stored or refused by a list. */
    boolean isFreedByRollback() {
        return wouldBeUnknown() ? !mayHold() : wouldAskEngine() && !is(Declaration.REFUSAL);
    }

    private boolean wouldBeUnknown() {
        return answer.certainty() == Certainty.UNKNOWN || wouldAskEngine() && is(Declaration.UNKNOWN);
    }

    /** The engine frees a prepared record after a rollback, even one with a refusal. */
    boolean mayOutlastRollback() {
        return wouldBeUnknown() || has(Circumstance.PREPARED) && answer.certainty() == Certainty.REJECTED;
    }
}
