// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.jni.Certainty;
import io.nebis.jni.Ending;
import io.nebis.spring.effects.Progress;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;

/** Decides how an attempt ends, for every kind of method. The file decisions.md in this folder lists the answers. */
public final class AttemptRules {
    private static final Verdict FINAL = Verdict.always(Certainty.DONE);
    private static final Verdict FREE = Verdict.always(Certainty.NOT_EXECUTED);
    private static final Verdict HELD = Verdict.always(Certainty.UNKNOWN);
    /** In atomic mode, the writes are still open when the value is stored, and the record commits with them. */
    private static final Verdict FINAL_IF_WRITTEN = Verdict.ifWritten(Certainty.DONE, Certainty.DONE, Certainty.DONE);
    private static final Verdict HELD_IF_WRITTEN =
            Verdict.ifWritten(Certainty.UNKNOWN, Certainty.UNKNOWN, Certainty.UNKNOWN);

    private AttemptRules() { }

    /** Returns what becomes of the record. */
    public static Decision decide(Facts facts, Writes writes) {
        if (isEvident(facts)) {
            return new Decision(evidentOutcome(facts), Reason.EVIDENT);
        }
        Decision known = judge(facts, writes);
        if (facts.has(Circumstance.NO_REPLY) && facts.declaration() == Declaration.NONE
                && (known.action() == Action.STORE || known.action() == Action.REPORT_COMMIT)) {
            known = new Decision(Action.REPORT_COMMIT_TO_RETRIES, Certainty.DONE, known.reason());
        }
        boolean isListed = known.reason() == Reason.DECLARATION && facts.has(Circumstance.LISTED);
        Decision told = isListed ? new Decision(known.action(), Certainty.UNLISTED, known.reason()) : known;
        if (facts.has(Circumstance.GLOBAL_ROLLBACK)) {
            return afterGlobalRollback(facts, told);
        }
        if (facts.has(Circumstance.GLOBAL_UNDECIDED)) {
            // Seata may still roll back, and recovery would then free the key.
            boolean holds = facts.declaration() == Declaration.UNKNOWN && holdsAfterGlobalRollback(facts);
            return told.with(holds ? Action.HOLD : Action.LEAVE_TO_ENGINE);
        }
        // The method may fail only because it misses its HTTP request or login. That must not refuse the request.
        boolean isUnexplained = facts.has(Circumstance.RESUMED) && !facts.has(Circumstance.EXPLAINED);
        if (isUnexplained && told.certainty() == Certainty.UNLISTED) {
            told = new Decision(Certainty.UNKNOWN, told.reason());
        }
        boolean mustHold = told.certainty() == Certainty.UNKNOWN && facts.has(Circumstance.MAY_HOLD);
        return mustHold ? told.with(Action.HOLD) : told;
    }

    /** Returns whether a single circumstance decides, so that no write or declaration matters. */
    public static boolean isEvident(Facts facts) {
        return evidentOutcome(facts) != null;
    }

    private static Certainty evidentOutcome(Facts facts) {
        if (facts.has(Circumstance.NOT_STARTED) || facts.has(Circumstance.RECORD_NOT_WRITTEN)) {
            return Certainty.NOT_EXECUTED;
        }
        if (facts.has(Circumstance.CANCELLED)) {
            return Certainty.UNKNOWN;
        }
        return facts.has(Circumstance.UNEXAMINED_VALUE) ? Certainty.DONE : null;
    }

    /** Returns whether another thread must be kept from starting the method's effect before the decision stands. */
    public static boolean needsEffectRuledOut(Facts facts, Decision decision) {
        return decision.action() == Action.FREE && facts.contract() == Contract.BEFORE_EFFECT;
    }

    /** The record proves its own commit, so a value that would leave the outcome unknown is stored. */
    private static Decision judge(Facts facts, Writes writes) {
        boolean provesItself = facts.has(Circumstance.COMMITS_WITH_RECORD)
                && judgeEffects(facts, Writes.UNWATCHED).certainty() == Certainty.UNKNOWN;
        return provesItself ? new Decision(Certainty.DONE, Reason.TRANSACTION) : judgeEffects(facts, writes);
    }

    private static Decision judgeEffects(Facts facts, Writes writes) {
        if (facts.earlierEffect()) {
            return new Decision(Certainty.UNKNOWN, Reason.EARLIER_EFFECT);
        }
        Decision byProgress = writes == Writes.NONE ? null : ofProgress(facts);
        if (byProgress != null) {
            return byProgress;
        }
        Certainty declared = declared(facts, writes);
        if (declared != null) {
            return new Decision(declared, Reason.DECLARATION);
        }
        if (writes == Writes.COMMITTED && isHalfDone(facts)) {
            return new Decision(Certainty.UNKNOWN, Reason.HALF_DONE);
        }
        boolean transactionDecides = facts.transaction() == TransactionEnd.UNDECIDED
                || facts.exit().isValue() && !facts.transaction().keepsValue();
        Verdict verdict = transactionDecides ? ofTransaction(facts)
                : facts.exit().isValue() ? ofValue(facts) : ofException(facts);
        if (writes == Writes.POSSIBLE && !facts.keepsValue() && verdict.dependsOnWrites()) {
            return new Decision(Certainty.UNKNOWN, Reason.DOUBTFUL_WRITE);
        }
        return new Decision(verdict.given(writes), transactionDecides ? Reason.TRANSACTION : Reason.EXIT);
    }

    /** Returns whether a write would change the decision. */
    public static boolean dependsOnWrites(Facts facts) {
        Certainty without = judge(facts, Writes.NONE).certainty();
        return without != judge(facts, Writes.COMMITTED).certainty()
                || without != judge(facts, Writes.IN_DOUBT).certainty();
    }

    /**
     * Returns whether a record waits for its caller's transaction. A success without a write does, because a rollback
     * frees its key. A request with steps cannot, because the engine must accept its value before the caller gets it.
     */
    public static boolean waitsForCaller(boolean mayHaveOpenWrites, boolean succeedsWithoutWrites, boolean hasSteps) {
        return !hasSteps && (mayHaveOpenWrites || succeedsWithoutWrites);
    }

    /** {@code isOwn} says that the method has begun the transaction itself. */
    public static TransactionEnd transactionEnd(Ending ending, boolean isOwn, boolean succeedsWithoutWrites) {
        if (ending == Ending.ROLLED_BACK) {
            return isOwn ? TransactionEnd.OWN_ROLLBACK : TransactionEnd.ROLLED_BACK;
        }
        boolean stands = ending == Ending.COMMITTED || succeedsWithoutWrites;
        return stands ? TransactionEnd.COMMITTED : TransactionEnd.UNDECIDED;
    }

    /** The writes are those outside the global transaction. */
    private static Decision afterGlobalRollback(Facts facts, Decision told) {
        Declaration listed = told.certainty() == Certainty.UNLISTED ? facts.declaration() : Declaration.NONE;
        boolean isUnknown = told.certainty() == Certainty.UNKNOWN || listed == Declaration.UNKNOWN;
        // The engine frees a prepared record after a rollback, whatever the result.
        boolean wouldBeFreed = facts.has(Circumstance.PREPARED) && told.certainty() == Certainty.REJECTED;
        if (holdsAfterGlobalRollback(facts) && (isUnknown || wouldBeFreed)) {
            return told.with(Action.HOLD);
        }
        // The engine frees these keys in any case. Its log and a step's request must learn the same.
        boolean isFreed = isUnknown || told.certainty() == Certainty.UNLISTED && listed != Declaration.REFUSAL;
        return isFreed ? new Decision(Certainty.NOT_EXECUTED, told.reason()) : told;
    }

    private static boolean holdsAfterGlobalRollback(Facts facts) {
        return facts.has(Circumstance.MAY_HOLD);
    }

    /** Returns null unless the commit that completes the request decides. It also overrules a list of retries. */
    private static Decision ofProgress(Facts facts) {
        boolean isSettledByApplication = switch (facts.declaration()) {
            case MARKED_NOT_EXECUTED, REFUSAL, UNKNOWN, DONE -> true;
            case NONE, RETRY, GENERAL_RETRY, LEFT_TO_ENGINE -> false;
        };
        if (isSettledByApplication || !facts.exit().isFailure()) {
            return null;
        }
        Decision committed = new Decision(Action.REPORT_COMMIT, Certainty.DONE, Reason.COMPLETION);
        boolean isTemporary =
                facts.exit() == Exit.TEMPORARY_EXCEPTION || facts.has(Circumstance.TRANSIENT_DATABASE_FAILURE);
        return switch (facts.progress()) {
            case COMPLETE -> isTemporary ? committed : afterCompletion(facts);
            case COMPLETE_WITH_LOST_REPLY -> committed;
            case OVERRUN -> new Decision(Certainty.UNKNOWN, Reason.HALF_DONE);
            case NOT_DECLARED, INCOMPLETE -> null;
        };
    }

    /** A bug is no answer to the request. Any other exception is, because no effect can follow that commit. */
    private static Decision afterCompletion(Facts facts) {
        if (facts.has(Circumstance.BUG)) {
            return new Decision(Action.REPORT_COMMIT_TO_RETRIES, Certainty.DONE, Reason.COMPLETION);
        }
        boolean isExternal = facts.contract() == Contract.EXTERNAL || facts.contract() == Contract.BEFORE_EFFECT;
        boolean isUndeclared = facts.declaration() == Declaration.NONE && facts.exit() == Exit.EXCEPTION;
        return isExternal && isUndeclared ? new Decision(Certainty.REJECTED, Reason.COMPLETION) : null;
    }

    /** After a commit, a failure that says nothing about the request has stopped the rest of its work. */
    private static boolean isHalfDone(Facts facts) {
        boolean isRequest = facts.contract() == Contract.DATABASE;
        boolean isStep = facts.contract() == Contract.DATABASE_STEP && !facts.exit().isValue();
        boolean isInterrupted = facts.has(Circumstance.TRANSIENT_DATABASE_FAILURE) && facts.exit().isFailure()
                || facts.progress() == Progress.INCOMPLETE && facts.exit() == Exit.TEMPORARY_EXCEPTION;
        return (isRequest || isStep) && isInterrupted;
    }

    /** Returns null if no declaration decides. */
    private static Certainty declared(Facts facts, Writes writes) {
        if (facts.declaration() == Declaration.MARKED_NOT_EXECUTED) {
            return Certainty.NOT_EXECUTED;
        }
        // A declaration is about the exception, and cannot say whether a commit went through.
        boolean mayHaveCommitted = facts.transaction() == TransactionEnd.UNDECIDED
                && !(writes == Writes.NONE && changesOnlyRows(facts));
        if (!facts.declaration().decides() || facts.exit().isValue() || mayHaveCommitted) {
            return null;
        }
        return facts.exit() == Exit.COMMITTED_EXCEPTION ? Certainty.DONE : switch (facts.declaration()) {
            case RETRY, GENERAL_RETRY, MARKED_NOT_EXECUTED -> Certainty.NOT_EXECUTED;
            case REFUSAL -> Certainty.REJECTED;
            case UNKNOWN -> Certainty.UNKNOWN;
            case DONE -> Certainty.DONE;
            case LEFT_TO_ENGINE, NONE -> Certainty.UNLISTED;
        };
    }

    /** If another transaction has committed, only a part of the work remains, and a value would hide that. */
    private static Verdict ofTransaction(Facts facts) {
        return switch (facts.contract()) {
            case DATABASE, DATABASE_STEP -> HELD_IF_WRITTEN;
            case BEFORE_EFFECT -> HELD_IF_WRITTEN;
            case EXTERNAL, STEPS, STEPS_WITHOUT_EFFECT -> HELD;
        };
    }

    private static Verdict ofValue(Facts facts) {
        Exit exit = facts.exit();
        boolean rolledBack = facts.transaction() == TransactionEnd.OWN_ROLLBACK;
        boolean hasErrorStatus = exit == Exit.ERROR_STATUS || exit == Exit.RETRY_STATUS;
        boolean isFailure = hasErrorStatus || exit == Exit.FAILURE_VALUE;
        boolean asksForRetry = exit == Exit.RETRY_STATUS;
        if (exit == Exit.FALLBACK && changesOnlyRows(facts)) {
            return Verdict.ifWritten(Certainty.UNKNOWN, Certainty.DONE, Certainty.UNKNOWN);
        }
        return switch (facts.contract()) {
            case DATABASE -> exit == Exit.SUCCESS && !rolledBack ? FINAL : FINAL_IF_WRITTEN;
            case BEFORE_EFFECT -> isFailure || rolledBack ? FINAL_IF_WRITTEN : FINAL;
            case DATABASE_STEP, EXTERNAL -> FINAL;
            case STEPS -> asksForRetry ? FREE : FINAL;
            case STEPS_WITHOUT_EFFECT -> asksForRetry || isFailure ? FREE : FINAL;
        };
    }

    /** The writes of a global transaction count as unwatched, so its coordinator decides. */
    private static Verdict ofException(Facts facts) {
        boolean commits = facts.exit() == Exit.COMMITTED_EXCEPTION;
        return switch (facts.contract()) {
            case DATABASE, DATABASE_STEP -> commits ? FINAL_IF_WRITTEN
                    : Verdict.ifWritten(Certainty.UNLISTED, Certainty.REJECTED, Certainty.UNKNOWN);
            case BEFORE_EFFECT -> HELD_IF_WRITTEN;
            case EXTERNAL -> HELD;
            // The engine frees the key of a request whose steps had no effect, also after HELD.
            case STEPS, STEPS_WITHOUT_EFFECT ->
                    facts.exit() == Exit.EXCEPTION ? Verdict.always(Certainty.UNLISTED) : HELD;
        };
    }

    private static boolean changesOnlyRows(Facts facts) {
        return facts.contract() == Contract.DATABASE || facts.contract() == Contract.DATABASE_STEP
                || facts.contract() == Contract.BEFORE_EFFECT;
    }
}
