// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** States each rule as a property, and checks it for every combination of the facts and the writes. */
class AttemptRulesTest {
    private static final Set<Contract> ONLY_ROWS =
            Set.of(Contract.DATABASE, Contract.DATABASE_STEP, Contract.BEFORE_EFFECT);
    private static final Set<Contract> WITH_STEPS = Set.of(Contract.STEPS, Contract.STEPS_WITHOUT_EFFECT);
    private static final Set<Exit> RETURNED_FAILURES = Set.of(Exit.FAILURE_VALUE, Exit.ERROR_STATUS, Exit.RETRY_STATUS);
    private static final List<Case> ALL = allCases();

    private record Case(Contract contract, Exit exit, Declaration declaration, TransactionEnd transaction,
            boolean earlierEffect, Writes writes) {
        Facts facts(Declaration declared) {
            return new Facts(contract, exit, declared, transaction, earlierEffect);
        }

        Certainty result() {
            return AttemptRules.decide(facts(declaration), writes).certainty();
        }

        boolean isPlain() {
            return declaration == Declaration.NONE && !earlierEffect;
        }

        boolean isUncommittedException() {
            return exit == Exit.EXCEPTION || exit == Exit.TEMPORARY_EXCEPTION;
        }
    }

    private static List<Case> allCases() {
        List<Case> all = new ArrayList<>();
        for (boolean earlierEffect : List.of(false, true)) {
            for (Contract contract : Contract.values()) {
                for (Exit exit : Exit.values()) {
                    for (Declaration declaration : Declaration.values()) {
                        for (TransactionEnd transaction : TransactionEnd.values()) {
                            for (Writes writes : Writes.values()) {
                                all.add(new Case(contract, exit, declaration, transaction, earlierEffect, writes));
                            }
                        }
                    }
                }
            }
        }
        return all;
    }

    private static void check(Predicate<Case> premise, Predicate<Case> conclusion) {
        assertThat(ALL.stream().anyMatch(premise)).isTrue();
        assertThat(ALL.stream().filter(premise).filter(conclusion.negate()).limit(3)).isEmpty();
    }

    private static void expect(Certainty expected, Predicate<Case> premise) {
        check(premise, one -> one.result() == expected);
    }

    @Test
    void anEffectOfAnEarlierRunHoldsTheKey() {
        expect(Certainty.UNKNOWN, Case::earlierEffect);
    }

    @Test
    void ownDeclarationsRefusalsAndUnknownOutcomesComeFirst() {
        expect(Certainty.NOT_EXECUTED, one -> one.declaration == Declaration.MARKED_NOT_EXECUTED && !one.earlierEffect);
        Map.of(Declaration.RETRY, Certainty.NOT_EXECUTED, Declaration.REFUSAL, Certainty.REJECTED, Declaration.UNKNOWN,
                Certainty.UNKNOWN, Declaration.DONE, Certainty.DONE).forEach((declaration, certainty) ->
                        expect(certainty, one -> one.declaration == declaration && one.isUncommittedException()
                                && !one.earlierEffect && one.transaction != TransactionEnd.UNDECIDED));
        check(one -> !one.exit.isValue()
                && Set.of(Declaration.REFUSAL, Declaration.UNKNOWN).contains(one.declaration),
                one -> one.result() != Certainty.NOT_EXECUTED);
    }

    @Test
    void aFailureWithoutAnEffectFreesTheKeyWhetherThrownOrReturned() {
        Predicate<Case> applies = Case::isPlain;
        expect(Certainty.NOT_EXECUTED, applies.and(one -> ONLY_ROWS.contains(one.contract) && one.writes == Writes.NONE)
                .and(one -> !one.facts(Declaration.NONE).keepsValue()
                        || RETURNED_FAILURES.contains(one.exit) && one.contract != Contract.DATABASE_STEP));
        expect(Certainty.NOT_EXECUTED, applies.and(one -> one.contract == Contract.STEPS_WITHOUT_EFFECT
                && RETURNED_FAILURES.contains(one.exit) && one.transaction.keepsValue()));
    }

    /** The engine keeps a request open whose steps had an effect, whatever it is told. */
    @Test
    void nothingElseFreesAKey() {
        check(one -> one.result() == Certainty.NOT_EXECUTED,
                one -> Set.of(Declaration.MARKED_NOT_EXECUTED, Declaration.RETRY).contains(one.declaration)
                        || one.writes == Writes.NONE && ONLY_ROWS.contains(one.contract)
                        || one.contract == Contract.STEPS_WITHOUT_EFFECT && RETURNED_FAILURES.contains(one.exit)
                        || one.contract == Contract.STEPS && one.exit == Exit.RETRY_STATUS);
    }

    @Test
    void aGeneralRetryCountsAsNone() {
        check(one -> one.declaration == Declaration.GENERAL_RETRY,
                one -> one.result() == AttemptRules.decide(one.facts(Declaration.NONE), one.writes).certainty());
    }

    @Test
    void aCommittedSuccessIsFinalAndAnUndoneValueNeverIs() {
        expect(Certainty.DONE, one -> one.isPlain() && one.exit == Exit.SUCCESS
                && one.transaction == TransactionEnd.COMMITTED);
        check(one -> one.exit.isValue() && !one.transaction.keepsValue(), one -> one.result() != Certainty.DONE);
    }

    @Test
    void anExceptionAfterAPossibleEffectIsUnknown() {
        expect(Certainty.UNKNOWN, one -> one.isPlain() && one.isUncommittedException()
                && !WITH_STEPS.contains(one.contract) && (one.contract == Contract.EXTERNAL
                        || one.writes == Writes.IN_DOUBT || one.writes == Writes.POSSIBLE));
    }

    /** Checks a property of the decision for the attempts that have these circumstances. */
    private static void checkWith(Set<Circumstance> circumstances, Progress progress, Predicate<Case> premise,
            BiPredicate<Case, Decision> conclusion) {
        check(premise, one -> conclusion.test(one, AttemptRules.decide(new Facts(one.contract, one.exit,
                one.declaration, one.transaction, one.earlierEffect, circumstances, progress), one.writes)));
    }

    private static void checkWith(Set<Circumstance> circumstances, BiPredicate<Case, Decision> conclusion) {
        checkWith(circumstances, Progress.NOT_DECLARED, one -> true, conclusion);
    }

    @Test
    void onlyAMethodThatMayHoldHoldsAndOnlyAnUnknownOutcome() {
        checkWith(Set.of(), (one, decision) -> decision.action() == Action.of(one.result()));
        checkWith(Set.of(Circumstance.MAY_HOLD), (one, decision) -> decision.certainty() == one.result()
                && decision.action() == Action.HOLD == (one.result() == Certainty.UNKNOWN));
    }

    @Test
    void aSeenEffectHoldsExactlyTheKeysThatWouldBeFreed() {
        checkWith(Set.of(Circumstance.SEEN_EFFECT, Circumstance.MAY_HOLD), (one, decision) -> decision.certainty()
                == (one.result() == Certainty.NOT_EXECUTED ? Certainty.UNKNOWN : one.result()));
    }

    @Test
    void theEngineAppliesItsOwnLists() {
        checkWith(Set.of(Circumstance.LISTED), (one, decision) -> decision.action() == Action.of(one.result())
                && decision.certainty()
                        == (decision.reason() == Reason.DECLARATION ? Certainty.UNLISTED : one.result()));
    }

    @Test
    void aValueThatCommitsWithItsRecordIsNeverUnknown() {
        checkWith(Set.of(Circumstance.COMMITS_WITH_RECORD), Progress.NOT_DECLARED,
                one -> one.writes == Writes.UNWATCHED, (one, decision) -> {
                    // Its rows commit, so the steps' lack of an effect does not free its key.
                    boolean hasRowsBeforeSteps = one.contract == Contract.STEPS_WITHOUT_EFFECT && one.exit.isValue()
                            && one.declaration != Declaration.MARKED_NOT_EXECUTED;
                    boolean isStored = one.result() == Certainty.UNKNOWN || hasRowsBeforeSteps;
                    return decision.certainty() == (isStored ? Certainty.DONE : one.result());
                });
    }

    @Test
    void anUnexplainedFailureDoesNotEndAResumedRequest() {
        checkWith(Set.of(Circumstance.RESUMED), (one, decision) ->
                decision.certainty() == (one.result() == Certainty.UNLISTED ? Certainty.UNKNOWN : one.result()));
        checkWith(Set.of(Circumstance.RESUMED, Circumstance.EXPLAINED),
                (one, decision) -> decision.certainty() == one.result());
    }

    @Test
    void aGlobalRollbackFreesTheKeyUnlessAnEffectMayOutlastIt() {
        checkWith(Set.of(Circumstance.GLOBAL_ROLLBACK), Progress.NOT_DECLARED,
                one -> one.declaration != Declaration.REFUSAL, (one, decision) ->
                        decision.action() == (Action.of(one.result()) == Action.STORE ? Action.STORE : Action.FREE));
        checkWith(Set.of(Circumstance.GLOBAL_ROLLBACK, Circumstance.MAY_HOLD), Progress.NOT_DECLARED,
                one -> one.result() != Certainty.UNLISTED, (one, decision) -> decision.action() == Action.HOLD
                        == (one.result() == Certainty.UNKNOWN));
        checkWith(Set.of(Circumstance.GLOBAL_ROLLBACK, Circumstance.MAY_HOLD, Circumstance.PREPARED),
                Progress.NOT_DECLARED, one -> one.result() == Certainty.REJECTED,
                (one, decision) -> decision.action() == Action.HOLD);
        checkWith(Set.of(Circumstance.GLOBAL_UNDECIDED, Circumstance.MAY_HOLD), (one, decision) ->
                decision.action() == Action.HOLD
                        == (one.declaration == Declaration.UNKNOWN));
    }

    @Test
    void onlyTheNamedCommitIsReportedAndNeverInPlaceOfASuccessOrARefusal() {
        Predicate<Case> isOpenFailure = one -> one.exit.isFailure() && one.writes != Writes.NONE && !one.earlierEffect
                && Set.of(Declaration.NONE, Declaration.RETRY, Declaration.GENERAL_RETRY, Declaration.LEFT_TO_ENGINE)
                        .contains(one.declaration);
        for (Progress progress : Progress.values()) {
            checkWith(Set.of(), progress, one -> true, (one, decision) -> decision.action() == Action.REPORT_COMMIT
                    == (isOpenFailure.test(one) && (progress == Progress.COMPLETE_WITH_LOST_REPLY
                            || progress == Progress.COMPLETE && one.exit == Exit.TEMPORARY_EXCEPTION)));
        }
        checkWith(Set.of(), Progress.OVERRUN, isOpenFailure,
                (one, decision) -> decision.certainty() == Certainty.UNKNOWN);
    }

    @Test
    void afterTheNamedCommitABugIsReportedToRetriesAndAnyOtherExceptionIsReplayed() {
        Predicate<Case> failsAfterCommit = one -> one.isPlain() && one.exit == Exit.EXCEPTION
                && one.writes == Writes.COMMITTED && one.transaction == TransactionEnd.COMMITTED
                && Set.of(Contract.DATABASE, Contract.EXTERNAL, Contract.BEFORE_EFFECT).contains(one.contract);
        checkWith(Set.of(Circumstance.BUG), Progress.COMPLETE, failsAfterCommit,
                (one, decision) -> decision.action() == Action.REPORT_COMMIT_TO_RETRIES);
        checkWith(Set.of(), Progress.COMPLETE, failsAfterCommit,
                (one, decision) -> decision.certainty() == Certainty.REJECTED);
        checkWith(Set.of(Circumstance.BUG), (one, decision) -> decision.certainty() == one.result());
    }

    @Test
    void anEvidentEndIgnoresAllOtherFacts() {
        Map.of(Circumstance.NOT_STARTED, Action.FREE, Circumstance.RECORD_NOT_WRITTEN, Action.FREE,
                Circumstance.CANCELLED, Action.LEAVE_TO_ENGINE, Circumstance.UNEXAMINED_VALUE, Action.STORE)
                .forEach((circumstance, action) -> checkWith(Set.of(circumstance, Circumstance.MAY_HOLD),
                        (one, decision) -> decision.action() == action));
    }

    @Test
    void aHalfDoneRequestIsHeld() {
        Predicate<Case> committed = one -> one.isPlain() && one.contract == Contract.DATABASE
                && one.writes == Writes.COMMITTED && one.transaction == TransactionEnd.COMMITTED;
        checkWith(Set.of(Circumstance.TRANSIENT_DATABASE_FAILURE), Progress.NOT_DECLARED, committed,
                (one, decision) -> decision.certainty() == Certainty.UNKNOWN == one.exit.isFailure());
        checkWith(Set.of(), Progress.INCOMPLETE, committed, (one, decision) ->
                decision.certainty() == Certainty.UNKNOWN == (one.exit == Exit.TEMPORARY_EXCEPTION));
        checkWith(Set.of(Circumstance.TRANSIENT_DATABASE_FAILURE), Progress.INCOMPLETE,
                one -> one.writes == Writes.NONE, (one, decision) -> decision.certainty() == one.result());
    }

    @Test
    void aCommittedExceptionOrFailureValueIsFinal() {
        Predicate<Case> committed = one -> !one.earlierEffect && one.contract == Contract.DATABASE
                && one.writes == Writes.COMMITTED && one.transaction == TransactionEnd.COMMITTED;
        expect(Certainty.DONE, committed.and(one -> (one.exit.isValue() || one.exit == Exit.COMMITTED_EXCEPTION)
                && one.declaration != Declaration.MARKED_NOT_EXECUTED));
        expect(Certainty.REJECTED, committed.and(one -> one.isPlain() && one.isUncommittedException()));
    }

    @Test
    void aRetryDeclarationSaysNothingAboutAnUndecidedCommit() {
        expect(Certainty.UNKNOWN, one -> one.declaration == Declaration.RETRY && one.writes == Writes.IN_DOUBT
                && one.transaction == TransactionEnd.UNDECIDED);
    }

    @Test
    void stepsStayOpenAfterATemporaryExceptionOrARetryStatus() {
        Predicate<Case> withSteps = one -> one.isPlain() && WITH_STEPS.contains(one.contract)
                && one.transaction == TransactionEnd.COMMITTED;
        expect(Certainty.UNKNOWN, withSteps.and(one -> one.exit == Exit.TEMPORARY_EXCEPTION));
        expect(Certainty.NOT_EXECUTED,
                withSteps.and(one -> one.exit == Exit.RETRY_STATUS));
    }

    @Test
    void aFallbackAfterADoubtfulWriteIsUnknown() {
        expect(Certainty.UNKNOWN, one -> one.isPlain() && one.exit == Exit.FALLBACK && one.writes == Writes.IN_DOUBT
                && ONLY_ROWS.contains(one.contract));
    }

    @Test
    void aRecordFollowsItsCallersTransactionAndItsEffectIsRuledOut() {
        for (int flags = 0; flags < 8; flags++) {
            assertThat(AttemptRules.waitsForCaller((flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0))
                    .isEqualTo(flags > 0 && flags < 4);
        }
        assertThat(AttemptRules.transactionEnd(Ending.UNDECIDED, true, false)).isEqualTo(TransactionEnd.UNDECIDED);
        assertThat(AttemptRules.transactionEnd(Ending.ROLLED_BACK, false, true).keepsValue()).isFalse();
        checkWith(Set.of(), (one, decision) -> AttemptRules.needsEffectRuledOut(one.facts(one.declaration), decision)
                == (one.contract == Contract.BEFORE_EFFECT && one.result() == Certainty.NOT_EXECUTED));
    }

    @Test
    void theServerIsAskedWheneverItsAnswerMatters() {
        check(one -> one.writes != Writes.UNWATCHED && !AttemptRules.dependsOnWrites(one.facts(one.declaration)),
                one -> one.result() == AttemptRules.decide(one.facts(one.declaration), Writes.NONE).certainty());
    }
}
