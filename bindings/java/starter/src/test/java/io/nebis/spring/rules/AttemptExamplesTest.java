// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.engine.Ending;
import io.nebis.jni.Certainty;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.Writes;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual's cases, one row each. A row names only the facts that differ from a plain "database" method. */
class AttemptExamplesTest {
    private static <E extends Enum<E>> E pick(List<String> words, E otherwise) {
        return Arrays.stream(otherwise.getDeclaringClass().getEnumConstants())
                .filter(one -> words.contains(otherwise.getDeclaringClass().getSimpleName() + "." + one))
                .findFirst().orElse(otherwise);
    }

    private static Facts facts(Exit exit, String differences) {
        List<String> words = List.of(differences.split(" "));
        return new Facts(pick(words, Contract.DATABASE), exit, pick(words, Declaration.NONE),
                pick(words, TransactionEnd.COMMITTED), words.contains("earlierEffect"),
                Arrays.stream(Circumstance.values()).filter(one -> words.contains(one.name()))
                        .collect(Collectors.toSet()), pick(words, Progress.NOT_DECLARED));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # A "database" method
        SUCCESS | NONE | - | STORE | DONE
        SUCCESS | NONE | TransactionEnd.OWN_ROLLBACK | FREE | NOT_EXECUTED
        SUCCESS | NONE | TransactionEnd.ROLLED_BACK | FREE | NOT_EXECUTED
        SUCCESS | COMMITTED | TransactionEnd.ROLLED_BACK MAY_HOLD | HOLD | UNKNOWN
        FAILURE_VALUE | NONE | - | FREE | NOT_EXECUTED
        FAILURE_VALUE | COMMITTED | - | STORE | DONE
        FALLBACK | IN_DOUBT | MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | NONE | - | FREE | NOT_EXECUTED
        EXCEPTION | COMMITTED | - | STORE | REJECTED
        EXCEPTION | POSSIBLE | MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | IN_DOUBT | - | LEAVE_TO_ENGINE | UNKNOWN
        COMMITTED_EXCEPTION | COMMITTED | Declaration.RETRY | STORE | DONE
        # What the application declares
        SUCCESS | COMMITTED | Declaration.MARKED_NOT_EXECUTED | FREE | NOT_EXECUTED
        EXCEPTION | COMMITTED | Declaration.RETRY LISTED | FREE | UNLISTED
        EXCEPTION | COMMITTED | Declaration.GENERAL_RETRY | STORE | REJECTED
        EXCEPTION | NONE | Declaration.REFUSAL | STORE | REJECTED
        EXCEPTION | NONE | Declaration.UNKNOWN MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | IN_DOUBT | Declaration.RETRY TransactionEnd.UNDECIDED MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | NONE | Declaration.RETRY earlierEffect MAY_HOLD | HOLD | UNKNOWN
        # What Nebis has seen
        EXCEPTION | NONE | SEEN_EFFECT MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | NONE | SEEN_EFFECT | FREE | NOT_EXECUTED
        EXCEPTION | NONE | SEEN_EFFECT MAY_HOLD RECORD_NOT_WRITTEN | HOLD | UNKNOWN
        EXCEPTION | NONE | SEEN_EFFECT MAY_HOLD GLOBAL_ROLLBACK | HOLD | UNKNOWN
        EXCEPTION | COMMITTED | SEEN_EFFECT MAY_HOLD Declaration.RETRY LISTED | HOLD | UNKNOWN
        SUCCESS | COMMITTED | SEEN_EFFECT MAY_HOLD Declaration.MARKED_NOT_EXECUTED | HOLD | UNKNOWN
        SUCCESS | NONE | SEEN_EFFECT MAY_HOLD | STORE | DONE
        # An "external" method
        ERROR_STATUS | NONE | Contract.EXTERNAL | STORE | DONE
        EXCEPTION | NONE | Contract.EXTERNAL MAY_HOLD | HOLD | UNKNOWN
        SUCCESS | NONE | Contract.EXTERNAL TransactionEnd.ROLLED_BACK MAY_HOLD | HOLD | UNKNOWN
        FAILURE_VALUE | NONE | Contract.BEFORE_EFFECT | FREE | NOT_EXECUTED
        EXCEPTION | COMMITTED | Contract.BEFORE_EFFECT MAY_HOLD | HOLD | UNKNOWN
        # Steps
        RETRY_STATUS | UNWATCHED | Contract.STEPS | FREE | NOT_EXECUTED
        FAILURE_VALUE | UNWATCHED | Contract.STEPS | STORE | DONE
        FAILURE_VALUE | UNWATCHED | Contract.STEPS_WITHOUT_EFFECT | FREE | NOT_EXECUTED
        TEMPORARY_EXCEPTION | UNWATCHED | Contract.STEPS MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | UNWATCHED | Contract.STEPS RESUMED MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | UNWATCHED | Contract.STEPS RESUMED EXPLAINED | LEAVE_TO_ENGINE | UNLISTED
        # A record in the method's transaction, and global transactions
        FALLBACK | IN_DOUBT | COMMITS_WITH_RECORD | STORE | DONE
        EXCEPTION | UNWATCHED | GLOBAL_ROLLBACK | FREE | NOT_EXECUTED
        EXCEPTION | IN_DOUBT | GLOBAL_ROLLBACK MAY_HOLD | HOLD | UNKNOWN
        EXCEPTION | COMMITTED | GLOBAL_ROLLBACK MAY_HOLD PREPARED | HOLD | REJECTED
        EXCEPTION | UNWATCHED | GLOBAL_UNDECIDED MAY_HOLD Declaration.UNKNOWN | HOLD | UNKNOWN
        # After a commit
        TEMPORARY_EXCEPTION | COMMITTED | - | STORE | REJECTED
        TEMPORARY_EXCEPTION | COMMITTED | TRANSIENT_DATABASE_FAILURE MAY_HOLD | HOLD | UNKNOWN
        TEMPORARY_EXCEPTION | COMMITTED | Progress.INCOMPLETE MAY_HOLD | HOLD | UNKNOWN
        TEMPORARY_EXCEPTION | COMMITTED | Progress.COMPLETE Declaration.RETRY | REPORT_COMMIT | DONE
        TEMPORARY_EXCEPTION | COMMITTED | Progress.COMPLETE Declaration.REFUSAL | STORE | REJECTED
        TEMPORARY_EXCEPTION | NONE | Progress.COMPLETE | FREE | NOT_EXECUTED
        EXCEPTION | COMMITTED | Progress.COMPLETE | STORE | REJECTED
        FAILURE_VALUE | COMMITTED | Progress.COMPLETE_WITH_LOST_REPLY | REPORT_COMMIT | DONE
        EXCEPTION | COMMITTED | Progress.OVERRUN MAY_HOLD | HOLD | UNKNOWN
        SUCCESS | COMMITTED | Progress.OVERRUN | STORE | DONE
        """)
    void decides(Exit exit, Writes writes, String differences, Action action, Certainty certainty) {
        assertThat(AttemptRules.decide(facts(exit, differences), writes))
                .returns(action, Decision::action).returns(certainty, Decision::certainty);
    }

    @Test
    void aValueInACallersTransactionWaitsUnlessItHasSteps() {
        assertThat(AttemptRules.waitsForCaller(false, true, false)).isTrue();
        assertThat(AttemptRules.waitsForCaller(true, true, true)).isFalse();
        assertThat(AttemptRules.transactionEnd(Ending.ROLLED_BACK, false, false)).isEqualTo(TransactionEnd.ROLLED_BACK);
        assertThat(AttemptRules.transactionEnd(Ending.UNDECIDED, false, false)).isEqualTo(TransactionEnd.UNDECIDED);
    }

    @Test
    void aFailureAsksAboutItsWritesAndRulesItsEffectOut() {
        Facts failure = facts(Exit.EXCEPTION, "Contract.BEFORE_EFFECT");
        assertThat(AttemptRules.dependsOnWrites(failure)).isTrue();
        Decision frees = AttemptRules.decide(failure, Writes.NONE);
        assertThat(AttemptRules.needsEffectRuledOut(failure, frees)).isTrue();
    }
}
