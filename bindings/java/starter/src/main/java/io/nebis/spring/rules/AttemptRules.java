// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import static io.nebis.spring.rules.Verdict.ASK_ENGINE;
import static io.nebis.spring.rules.Verdict.AS_DECLARED;
import static io.nebis.spring.rules.Verdict.FREE;
import static io.nebis.spring.rules.Verdict.HOLD;
import static io.nebis.spring.rules.Verdict.LEAVE_OPEN;
import static io.nebis.spring.rules.Verdict.REPORT_COMMIT;
import static io.nebis.spring.rules.Verdict.REPORT_COMMIT_TO_RETRIES;
import static io.nebis.spring.rules.Verdict.STORE;
import static io.nebis.spring.rules.Verdict.STORE_REFUSAL;
import static io.nebis.spring.rules.Verdict.UNKNOWN;

import io.nebis.engine.Ending;
import io.nebis.jni.Certainty;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.Writes;
import java.util.List;
import java.util.function.Predicate;

/** Decides how an attempt ends, for every kind of method. {@code DecisionTableTest} lists the answers. */
public final class AttemptRules {
    /**
     * The usual answer: the first rule that matches wins. {@link EndedAttempt} defines the conditions, and
     * {@link Verdict} the answers.
     */
    private enum Rule {
        EARLIER_EFFECT(a -> a.facts().earlierEffect(), UNKNOWN),

        // The method has failed after the commit that commitsIn names. No effect can follow that commit.
        COMMIT_WITH_LOST_REPLY(a -> a.failedAfter(Progress.COMPLETE_WITH_LOST_REPLY), REPORT_COMMIT),
        OUTAGE_AFTER_COMMIT(a -> a.failedAfter(Progress.COMPLETE) && a.failedTemporarily(), REPORT_COMMIT),
        BUG_AFTER_COMMIT(a -> a.failedAfter(Progress.COMPLETE) && a.has(Circumstance.BUG), REPORT_COMMIT_TO_RETRIES),
        REFUSAL_AFTER_COMMIT(a -> a.failedAfter(Progress.COMPLETE) && a.isPlainExternalException(), STORE_REFUSAL),
        WRITE_AFTER_COMMIT(a -> a.failedAfter(Progress.OVERRUN), UNKNOWN, Reason.HALF_DONE),

        // The application has said what the exit means.
        MARKED_NOT_EXECUTED(a -> a.is(Declaration.MARKED_NOT_EXECUTED), FREE, Reason.DECLARATION),
        DECLARED_BUT_COMMITTED(a -> a.threwDeclaredException() && a.is(Exit.COMMITTED_EXCEPTION), STORE,
                Reason.DECLARATION),
        DECLARED_EXCEPTION(a -> a.threwDeclaredException(), AS_DECLARED, Reason.DECLARATION),

        // The writes and the transaction.
        HALF_DONE(a -> a.is(Writes.COMMITTED) && a.wasInterrupted(), UNKNOWN, Reason.HALF_DONE),
        FAILURE_WITHOUT_WRITE(a -> a.changesOnlyRows() && a.is(Writes.NONE) && !a.succeededWithoutWrite(), FREE),
        DOUBTFUL_WRITE(a -> a.changesOnlyRows() && a.is(Writes.POSSIBLE) && !a.facts().keepsValue(), UNKNOWN,
                Reason.DOUBTFUL_WRITE),
        LOST_TRANSACTION(a -> a.hasLostTransaction(), UNKNOWN),

        // The method has returned.
        FALLBACK_IN_DOUBT(a -> a.changesOnlyRows() && a.is(Exit.FALLBACK) && a.cannotTellWrites(), UNKNOWN),
        ROWS_BEFORE_STEPS(a -> a.is(Contract.STEPS_WITHOUT_EFFECT) && a.commitsValueWithRecord(), STORE),
        STEPS_ASK_FOR_RETRY(a -> a.hasSteps() && a.is(Exit.RETRY_STATUS), FREE),
        FAILURE_BEFORE_STEPS(a -> a.is(Contract.STEPS_WITHOUT_EFFECT) && a.returnedFailure(), FREE),
        RESOLVER_DECIDES(a -> a.is(Contract.EXTERNAL) && a.has(Circumstance.RESOLVABLE_ERROR)
                && (a.is(Exit.ERROR_STATUS) || a.is(Exit.RETRY_STATUS)), UNKNOWN),
        VALUE(a -> a.facts().exit().isValue(), STORE),

        // The method has thrown.
        COMMITTED_EXCEPTION(a -> (a.isDatabase() || a.hasSteps()) && a.is(Exit.COMMITTED_EXCEPTION), STORE),
        EXCEPTION_AFTER_WRITE(a -> a.isDatabase() && a.is(Writes.COMMITTED), STORE_REFUSAL,
                Reason.EXCEPTION_AFTER_WRITE),
        COORDINATOR_DECIDES(a -> a.isDatabase() && a.is(Writes.UNWATCHED), ASK_ENGINE),
        STEPS_DECIDE(a -> a.hasSteps() && a.is(Exit.EXCEPTION), ASK_ENGINE),
        ANY_OTHER_EXCEPTION(a -> true, UNKNOWN);

        private final Predicate<EndedAttempt> condition;
        private final Verdict verdict;
        private final Reason reason;

        Rule(Predicate<EndedAttempt> condition, Verdict verdict) {
            this(condition, verdict, Reason.OTHER);
        }

        Rule(Predicate<EndedAttempt> condition, Verdict verdict, Reason reason) {
            this.condition = condition;
            this.verdict = verdict;
            this.reason = reason;
        }
    }

    /** Rare circumstances. In this order, each that matches replaces the answer so far. */
    private enum Amendment {
        RECORD_PROVES_COMMIT(a -> a.has(Circumstance.COMMITS_WITH_RECORD) && isUnknownIfUnwatched(a.facts()), STORE,
                Reason.OTHER),

        // These keep the reason of the answer that they replace.
        NO_REPLY(a -> a.has(Circumstance.NO_REPLY) && a.is(Declaration.NONE) && a.wouldBeFinal(),
                REPORT_COMMIT_TO_RETRIES, null),
        RESUMED_WITHOUT_REQUEST(a -> a.mayMissItsRequest() && a.wouldAskEngine(), UNKNOWN, null),
        OPEN_GLOBAL(a -> a.isGlobalUndecided(), LEAVE_OPEN, null),
        UNKNOWN_IN_OPEN_GLOBAL(a -> a.isGlobalUndecided() && a.mayHold() && a.is(Declaration.UNKNOWN), HOLD, null),
        EFFECT_OUTLASTS_ROLLBACK(a -> a.isGlobalRollback() && a.mayHold() && a.mayOutlastRollback(), HOLD, null),
        GLOBAL_ROLLBACK(a -> a.isGlobalRollback() && a.isFreedByRollback(), FREE, null),

        // One circumstance decides alone.
        UNEXAMINED_VALUE(a -> a.has(Circumstance.UNEXAMINED_VALUE), STORE, Reason.EVIDENT),
        CANCELLED(a -> a.has(Circumstance.CANCELLED), UNKNOWN, Reason.EVIDENT),
        NOTHING_RAN(a -> a.has(Circumstance.NOT_STARTED) || a.has(Circumstance.RECORD_NOT_WRITTEN), FREE,
                Reason.EVIDENT),

        // What Nebis has seen outweighs every reason to free the key.
        RETRY_WOULD_REPEAT(a -> a.has(Circumstance.SEEN_EFFECT) && a.mayHold() && a.wouldFree(), UNKNOWN,
                Reason.SEEN_EFFECT);

        private final Predicate<EndedAttempt> condition;
        private final Verdict verdict;
        private final Reason reason;

        Amendment(Predicate<EndedAttempt> condition, Verdict verdict, Reason reason) {
            this.condition = condition;
            this.verdict = verdict;
            this.reason = reason;
        }

        EndedAttempt amend(EndedAttempt attempt) {
            return !condition.test(attempt) ? attempt : attempt.answered(reason == null
                    ? verdict.given(attempt, attempt.answer().reason()) : verdict.forReason(attempt, reason));
        }
    }

    private static final List<Rule> RULES = List.of(Rule.values());
    private static final List<Amendment> AMENDMENTS = List.of(Amendment.values());

    private AttemptRules() { }

    /** Returns what becomes of the record. */
    public static Decision decide(Facts facts, Writes writes) {
        EndedAttempt attempt = withUsualAnswer(facts, writes);
        for (Amendment amendment : AMENDMENTS) {
            attempt = amendment.amend(attempt);
        }
        return attempt.answer();
    }

    /** Returns whether a single circumstance decides, so that no write or declaration matters. */
    public static boolean isEvident(Facts facts) {
        return decide(facts, Writes.NONE).reason() == Reason.EVIDENT;
    }

    /** Returns whether a write would change what is known about the attempt's effect. */
    public static boolean dependsOnWrites(Facts facts) {
        Certainty without = effectWith(facts, Writes.NONE);
        return without != effectWith(facts, Writes.COMMITTED) || without != effectWith(facts, Writes.IN_DOUBT);
    }

    /** Returns whether a seen effect would matter. The engine may resume a request with steps that has not ended. */
    public static boolean letsRetryRun(Facts facts, Decision decision) {
        boolean hasSteps = facts.contract() == Contract.STEPS || facts.contract() == Contract.STEPS_WITHOUT_EFFECT;
        return facts.has(Circumstance.MAY_HOLD)
                && (decision.action() == Action.FREE || hasSteps && decision.action() != Action.STORE);
    }

    /** Returns whether another thread must be kept from starting the method's effect before the decision stands. */
    public static boolean needsEffectRuledOut(Facts facts, Decision decision) {
        return decision.action() == Action.FREE && facts.contract() == Contract.BEFORE_EFFECT;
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

    /** The last rule always matches. */
    private static EndedAttempt withUsualAnswer(Facts facts, Writes writes) {
        EndedAttempt attempt = new EndedAttempt(facts, writes, null);
        for (int index = 0; ; index++) {
            Rule rule = RULES.get(index);
            if (rule.condition.test(attempt)) {
                return attempt.answered(rule.verdict.forReason(attempt, rule.reason));
            }
        }
    }

    private static Certainty effectWith(Facts facts, Writes writes) {
        EndedAttempt unlisted = withUsualAnswer(facts.with(Circumstance.LISTED, false), writes);
        return Amendment.RECORD_PROVES_COMMIT.amend(unlisted).answer().certainty();
    }

    private static boolean isUnknownIfUnwatched(Facts facts) {
        return withUsualAnswer(facts.with(Circumstance.LISTED, false), Writes.UNWATCHED).answer().certainty()
                == Certainty.UNKNOWN;
    }
}
