// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.jni.Certainty;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** States each rule as a property, and checks it for every combination of the facts, the writes and the defaults. */
class AttemptRulesTest {
    private static final Verdict GUESS = Verdict.ifWritten(Certainty.UNLISTED, Certainty.REJECTED, Certainty.UNKNOWN);
    private static final Set<Contract> ONLY_ROWS =
            Set.of(Contract.DATABASE, Contract.DATABASE_STEP, Contract.BEFORE_EFFECT);
    private static final Set<Contract> WITH_STEPS = Set.of(Contract.STEPS, Contract.STEPS_WITHOUT_EFFECT);
    private static final Set<Exit> RETURNED_FAILURES = Set.of(Exit.FAILURE_VALUE, Exit.ERROR_STATUS, Exit.RETRY_STATUS);
    private static final List<Case> ALL = allCases();

    private record Case(AttemptRules rules, Contract contract, Exit exit, Declaration declaration,
            TransactionEnd transaction, boolean earlierEffect, Writes writes) {
        Facts facts(Declaration declared) {
            return new Facts(contract, exit, declared, transaction, earlierEffect, GUESS);
        }

        Certainty result() {
            return rules.decide(facts(declaration), writes).certainty();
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
        for (int flags = 0; flags < 16; flags++) {
            AttemptRules rules = new AttemptRules((flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0);
            for (Contract contract : Contract.values()) {
                for (Exit exit : Exit.values()) {
                    for (Declaration declaration : Declaration.values()) {
                        for (TransactionEnd transaction : TransactionEnd.values()) {
                            for (Writes writes : Writes.values()) {
                                all.add(new Case(rules, contract, exit, declaration, transaction, flags >= 8, writes));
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
        check(one -> one.rules.freesWithoutEffect() && !one.exit.isValue()
                && Set.of(Declaration.REFUSAL, Declaration.UNKNOWN).contains(one.declaration),
                one -> one.result() != Certainty.NOT_EXECUTED);
    }

    @Test
    void aFailureWithoutAnEffectFreesTheKeyWhetherThrownOrReturned() {
        Predicate<Case> applies = one -> one.isPlain() && one.rules.freesWithoutEffect();
        expect(Certainty.NOT_EXECUTED, applies.and(one -> ONLY_ROWS.contains(one.contract) && one.writes == Writes.NONE)
                .and(one -> !one.facts(Declaration.NONE).keepsValue()
                        || RETURNED_FAILURES.contains(one.exit) && one.contract != Contract.DATABASE_STEP));
        expect(Certainty.NOT_EXECUTED, applies.and(one -> one.contract == Contract.STEPS_WITHOUT_EFFECT
                && RETURNED_FAILURES.contains(one.exit) && one.transaction.keepsValue()));
    }

    /** The engine keeps a request open whose steps had an effect, whatever it is told. */
    @Test
    void nothingElseFreesAKey() {
        check(one -> one.result() == Certainty.NOT_EXECUTED && one.rules.limitsGeneralRules(),
                one -> Set.of(Declaration.MARKED_NOT_EXECUTED, Declaration.RETRY).contains(one.declaration)
                        || one.writes == Writes.NONE && ONLY_ROWS.contains(one.contract)
                        || one.contract == Contract.STEPS_WITHOUT_EFFECT && RETURNED_FAILURES.contains(one.exit)
                        || one.contract == Contract.STEPS && one.exit == Exit.RETRY_STATUS
                        || one.contract == Contract.UNDECLARED && (one.writes == Writes.NONE
                                || one.writes == Writes.UNWATCHED
                                && one.transaction == TransactionEnd.ATOMIC_ROLLBACK));
    }

    @Test
    void aGeneralRetryCountsAsNoneAndUnderOlderDefaultsAsTheMethodsOwn() {
        check(one -> one.declaration == Declaration.GENERAL_RETRY, one -> one.result() == one.rules.decide(
                one.facts(one.rules.limitsGeneralRules() ? Declaration.NONE : Declaration.RETRY), one.writes)
                .certainty());
    }

    @Test
    void aCommittedSuccessIsFinalAndAnUndoneValueNeverIs() {
        expect(Certainty.DONE, one -> one.isPlain() && one.exit == Exit.SUCCESS
                && one.transaction == TransactionEnd.COMMITTED && one.contract != Contract.UNDECLARED);
        check(one -> one.exit.isValue() && !one.transaction.keepsValue(), one -> one.result() != Certainty.DONE);
    }

    @Test
    void anExceptionAfterAPossibleEffectIsUnknown() {
        expect(Certainty.UNKNOWN, one -> one.isPlain() && one.isUncommittedException()
                && !WITH_STEPS.contains(one.contract) && (one.contract == Contract.EXTERNAL
                        || one.writes == Writes.IN_DOUBT || one.writes == Writes.POSSIBLE));
    }

    @Test
    void theServerIsAskedWheneverItsAnswerMatters() {
        check(one -> one.writes != Writes.UNWATCHED && !one.rules.dependsOnWrites(one.facts(one.declaration)),
                one -> one.result() == one.rules.decide(one.facts(one.declaration), Writes.NONE).certainty());
    }
}
