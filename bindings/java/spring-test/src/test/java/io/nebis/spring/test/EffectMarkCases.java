// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.engine.SimulatedCrash;
import io.nebis.shop.Payments;
import io.nebis.shop.Services;
import io.nebis.shop.Shop;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.test.CrashReport.Verdict;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;

/** An "external" method with {@code marksEffectStart} or {@code commitsIn}, on every database. */
abstract class EffectMarkCases extends CompletionCases {
    private static final Executor NEW_THREAD = task -> new Thread(task).start();

    @Autowired Payments payments;

    private static void markEffectStart() {
        IdempotentContext.current().markEffectStart();
    }

    @Test
    void effectMarkAndCommitEncloseAllPointsThatNeedAnOperator() {
        CrashReport report = plan("paid", "points charges").verify();
        assertThat(scenarios(report, Verdict.OPERATOR)).containsExactly("die before POST /charge",
                "fail before POST /charge", "die after POST /charge", "fail after POST /charge",
                "die at the return of paid()", "fail at the return of paid()", "die before commit",
                "fail before commit");
        assertThat(report.toString().lines().findFirst().orElseThrow()).contains("of which 8 need an operator");
        assertThat(scenarios(report, Verdict.OK))
                .contains("die before INSERT INTO crash_points", "die after commit", "fail after commit");
    }

    @Test
    void effectThatIsNeverReachedNeedsNoOperator() {
        plan("paid?byCard=false", "points").forbidOperator().verify();
    }

    @Test
    void effectWithoutAMarkOfItsOwnHoldsTheKeyFromTheStartUntilTheCommit() {
        CrashReport report = plan("paidAboveService", "points charges").verify();
        assertThat(scenarios(report, Verdict.OPERATOR))
                .contains("die at the start of paidAboveService()", "die after POST /charge", "die before commit");
        assertThat(scenarios(report, Verdict.OK)).contains("die after commit", "fail after commit",
                "die at the return of paidAboveService()", "fail at the return of paidAboveService()");
    }

    @Test
    void effectWithoutDeclarationsGetsThemNamedInTheReport() {
        CrashReport report = plan("paidUndeclared", "points charges").verify();
        assertThat(scenarios(report, Verdict.OPERATOR)).contains("die before POST /charge", "die after commit");
        assertThat(report.toString()).contains("Set marksEffectStart on paidUndeclared()", "transaction in commitsIn");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mark", "other thread", "keyed call", "nested method", "nested method on another thread",
        "thread without the context", "Mono"})
    void effectOfAnyKindMarksTheRecord(String way) {
        Runnable effect = () -> {
            IdempotentContext context = IdempotentContext.current();
            switch (way) {
                case "mark" -> context.markEffectStart();
                case "other thread" -> CompletableFuture.runAsync(context::markEffectStart, NEW_THREAD).join();
                case "thread without the context" ->
                    CompletableFuture.runAsync(EffectMarkCases::markEffectStart, NEW_THREAD).join();
                case "keyed call" -> ((CallingAttempt) context).beforeKeyedCall("the bank");
                case "nested method" -> payments.charge(order);
                case "Mono" -> services.placeLater(order).block();
                default -> CompletableFuture.runAsync(() -> payments.charge(order), context.stepExecutor(NEW_THREAD))
                        .join();
            }
        };
        assertThat(afterDeath(payments::run, effect)).isEqualTo("outcome-unknown");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void effectInWithoutEffectStillMarksTheRecord(boolean isNested) {
        Runnable effect = isNested ? () -> payments.charge(order) : EffectMarkCases::markEffectStart;
        assertThat(afterDeath(payments::run, () -> IdempotentContext.current().withoutEffect(effect)))
                .isEqualTo("outcome-unknown");
    }

    @Test
    void effectOnAThreadWithoutTheContextHoldsTheKeyAfterAFailure() {
        assertThat(answers(payments::run, () -> {
            CompletableFuture.runAsync(EffectMarkCases::markEffectStart, NEW_THREAD).join();
            throw new Shop.Declined();
        })).containsExactly("Declined", "outcome-unknown");
    }

    @Test
    void effectOutsideItsDeclaredPlaceIsNamedInTheReport() {
        Services.BODY.set(key -> {
            mailer.send(key);
            orders.run(this::write);
        });
        assertThat(counting(crashTest.of(payments::run), "points mails").run().toString())
                .contains("DOUBLED: 'mails' changes before run() calls markEffectStart()");
        Services.BODY.set(key -> {
            markEffectStart();
            orders.run(this::write);
            mailer.send(key);
        });
        assertThat(counting(crashTest.of(payments::run), "points mails").run().toString())
                .contains("LOST: 'mails' changes after the commit of Orders.run");
    }

    @Test
    void effectThatHasNotStartedLetsTheRetryRunUnlessARowHasCommitted() {
        assertThat(afterDeath(payments::run, () -> count("points", order))).isEqualTo("ran");
        assertThat(afterDeath(payments::run, this::write)).isEqualTo("outcome-unknown");
    }

    @Test
    void effectDoesNotStartOnceItsAttemptHasLostTheKey() {
        AtomicReference<IdempotentContext> lost = new AtomicReference<>();
        AtomicReference<Throwable> marking = new AtomicReference<>();
        Services.BODY.set(key -> {
            lost.set(IdempotentContext.current());
            SimulatedCrash.kill(((Execution) lost.get()).call());
            Services.BODY.set(again -> { });
            CompletableFuture.runAsync(() -> payments.run(key), NEW_THREAD).join();
            marking.set(catchThrowable(EffectMarkCases::markEffectStart));
            catchThrowable(() -> payments.charge(order));
        });
        assertThatThrownBy(() -> payments.run(order)).hasMessageContaining("taken over");
        assertThat(marking.get()).hasMessageContaining("no longer owns its record");
        assertThatThrownBy(lost.get()::markEffectStart).hasMessageContaining("ended without a stored result");
        assertThat(count("charges", order)).isZero();
        payments.charge(order); // its key is free, because it never started
        assertThat(count("charges", order)).isOne();
    }

    @Test
    void effectAfterTheNamedCommitTakesTheCompletionBack() {
        Runnable complete = () -> {
            markEffectStart();
            orders.run(this::write);
        };
        assertThat(afterDeath(payments::run, complete)).isEqualTo("done-not-stored");
        assertThat(afterDeath(payments::run, () -> {
            complete.run();
            markEffectStart();
        })).isEqualTo("outcome-unknown");
    }

    @Test
    void effectThatIsCompleteLeavesNoDoubtAboutAnException() {
        assertThat(answers(payments::run, () -> {
            markEffectStart();
            orders.run(this::write);
            throw new Shop.Declined();
        })).containsExactly("Declined", "Declined");
        assertThat(answers(payments::run, () -> {
            markEffectStart();
            orders.run(this::write);
            throw new NullPointerException();
        })).containsExactly("NullPointerException", "done-not-stored");
    }
}
