// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.engine.SimulatedCrash;
import io.nebis.shop.Checkout;
import io.nebis.shop.Services;
import io.nebis.shop.Shop;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.test.CrashReport.Verdict;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hibernate.LazyInitializationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.EmptyResultDataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.server.ResponseStatusException;

/** What the mark proves about a COMMIT that lost its reply, and about the transaction that completes a request. */
@Tag("crashes")
abstract class CompletionCases extends WriteMarkCases {
    private static final RuntimeException TIMEOUT = new UncheckedIOException(new SocketTimeoutException("cache"));

    @Autowired Checkout checkout;
    @Autowired Checkout.Orders orders;

    /** Returns what the first call gets, and then what its retry gets. */
    List<String> answers(Consumer<String> method, Runnable work) {
        String key = UUID.randomUUID().toString();
        Services.BODY.set(unused -> work.run());
        String first = answer(method, key);
        Services.BODY.set(unused -> { });
        return List.of(first, answer(method, key));
    }

    private static String answer(Consumer<String> method, String key) {
        Throwable failure = catchThrowable(() -> method.accept(key));
        return failure == null ? "ran"
                : failure instanceof IdempotentException own ? own.getProblem() : failure.getClass().getSimpleName();
    }

    /** Returns what a retry gets if the attempt dies after this work. */
    private String afterDeath(Runnable work) {
        return afterDeath(checkout::run, work);
    }

    static String afterDeath(Consumer<String> method, Runnable work) {
        CompletableFuture<String> retry = new CompletableFuture<>();
        String key = UUID.randomUUID().toString();
        Services.BODY.set(unused -> {
            work.run();
            SimulatedCrash.kill(((Execution) IdempotentContext.current()).call());
            Services.BODY.set(again -> { });
            retry.complete(CompletableFuture.supplyAsync(() -> answer(method, key),
                    task -> new Thread(task).start()).join());
        });
        answer(method, key);
        return retry.getNow(null);
    }

    @ParameterizedTest
    @CsvSource({"JPA, orders", "MyBatis, points"})
    void aControllerWithCommitsInNeedsNoOperator(String mapper, String counter) {
        CrashReport report = plan("completed?mapper=" + mapper, counter).forbidOperator().verify();
        assertThat(report.rows()).allMatch(row -> row.verdict() == Verdict.OK)
                .filteredOn(row -> row.scenario().endsWith("after commit")).extracting(CrashReport.Row::retry)
                .containsExactly("409 replayed, RepeatSubmitException", "409 replayed, RepeatSubmitException");
    }

    @Test
    void aTemporaryExceptionAfterTheNamedCommitIsNotReported() {
        for (RuntimeException temporary : List.of(TIMEOUT, new QueryTimeoutException("listed as retryable"))) {
            assertThat(answers(checkout::run, () -> {
                orders.run(this::write);
                throw temporary;
            })).containsExactly("done-not-stored", "done-not-stored");
        }
        Services.BODY.set(unused -> {
            orders.run(this::write);
            throw TIMEOUT;
        });
        IdempotentException answer = (IdempotentException) catchThrowable(() -> checkout.run(order));
        assertThat(answer).hasNoCause().hasMessageContaining("Look up the result");
        assertThat(new String(answer.getHttpResponse().body(), StandardCharsets.UTF_8)).doesNotContain("original");
    }

    @Test
    void aBusinessExceptionAfterTheNamedCommitIsReplayed() {
        for (RuntimeException answer : List.of(new Shop.Declined(), new NoSuchElementException(),
                new ResponseStatusException(HttpStatus.CONFLICT))) {
            String name = answer.getClass().getSimpleName();
            assertThat(answers(checkout::run, () -> {
                orders.run(this::write);
                throw answer;
            })).containsExactly(name, name);
        }
    }

    @Test
    void aBugAfterTheNamedCommitReachesOnlyTheFirstCaller() {
        for (RuntimeException bug : List.of(new NullPointerException(), new IllegalArgumentException(),
                new LazyInitializationException("no session"), new EmptyResultDataAccessException(1),
                new ResponseStatusException(HttpStatus.BAD_GATEWAY))) {
            assertThat(answers(checkout::run, () -> {
                orders.run(this::write);
                throw bug;
            })).containsExactly(bug.getClass().getSimpleName(), "done-not-stored");
        }
    }

    @Test
    void noOtherCommitProvesThatTheWorkIsDone() {
        assertThat(afterDeath(() -> services.audit(order))).isEqualTo("outcome-unknown");
        assertThat(afterDeath(() -> transactions.executeWithoutResult(open -> orders.run(this::write))))
                .isEqualTo("outcome-unknown");
        assertThat(afterDeath(() -> catchThrowable(() -> orders.run(() -> {
            services.audit(order);
            write();
            throw TIMEOUT;
        })))).isEqualTo("outcome-unknown");
        assertThat(answers(checkout::run, () -> {
            services.audit(order);
            throw TIMEOUT;
        })).containsExactly("UncheckedIOException", "outcome-unknown");
        assertThat(afterDeath(() -> {
            services.audit(order);
            orders.run(this::write);
        })).isEqualTo("done-not-stored");
    }

    @Test
    void aTransactionThatCommitsDuringTheNamedOneIsNotTakenForIt() {
        assertThat(afterDeath(() -> catchThrowable(() -> orders.run(() -> {
            write();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    services.audit(order);
                    throw TIMEOUT;
                }
            });
        })))).isEqualTo("outcome-unknown");
    }

    @Test
    void aNamedTransactionThatChangedNoRowMayRunAgain() {
        assertThat(afterDeath(() -> {
            orders.run(() -> jdbc.update("DELETE FROM crash_points WHERE reference = 'none'"));
            orders.run(this::write);
        })).isEqualTo("done-not-stored");
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto-commit", "transaction", "named method"})
    void aFurtherWriteRunsButTakesTheCompletionBack(String way) {
        Runnable twoWrites = () -> {
            orders.run(this::write);
            switch (way) {
                case "auto-commit" -> write();
                case "transaction" -> transactions.executeWithoutResult(open -> write());
                default -> orders.run(this::write);
            }
        };
        assertThat(answers(checkout::run, twoWrites)).containsExactly("ran", "ran");
        assertThat(count("points", order)).isEqualTo(2);
        assertThat(afterDeath(twoWrites)).isEqualTo("outcome-unknown");
        assertThat(answers(checkout::run, () -> {
            twoWrites.run();
            throw new IllegalStateException("declined");
        })).containsExactly("IllegalStateException", "outcome-unknown");
    }

    @Test
    void aFurtherWriteFailsTheCrashTestUnlessItIsNoEffect() {
        Services.BODY.set(key -> {
            orders.run(this::write);
            services.audit(key);
        });
        assertThat(scenarios(counting(crashTest.of(checkout::run), "points").run(), Verdict.LOST))
                .containsExactly("write after commitsIn");
        Services.BODY.set(key -> {
            orders.run(this::write);
            IdempotentContext.current().withoutEffect(() -> services.audit(key));
        });
        counting(crashTest.of(checkout::run), "points").forbidOperator().verify();
    }

    @Test
    void aTransientFailureOfTheDatabaseAfterACommitHoldsTheRequest() {
        Runnable conflict = () -> {
            write();
            throw new CannotAcquireLockException("pay", new SQLException("lock timeout", "40001"));
        };
        assertThat(answers(services::runWithoutTransaction, conflict)).endsWith("outcome-unknown");
        assertThat(answers(services::runWithoutTransaction, () -> {
            write();
            jdbc.update("INSERT INTO crash_orders VALUES (NULL, '')");
        })).containsExactly("DataIntegrityViolationException", "DataIntegrityViolationException");
        assertThat(answers(services::runWithoutTransaction, () -> {
            write();
            throw new QueryTimeoutException("Redis command timed out");
        })).endsWith("QueryTimeoutException");
    }

    @Test
    void theApplicationCannotHideThatFailure() {
        Services.BODY.set(key -> {
            services.audit(key);
            try {
                write();
            } catch (DataAccessException conflict) {
                throw new IllegalStateException("busy");
            }
        });
        assertThat(counting(crashTest.of(services::runWithoutTransaction), "points").run().rows())
                .filteredOn(row -> "fail before INSERT INTO crash_points".equals(row.scenario()))
                .extracting(CrashReport.Row::retry).containsExactly("outcome-unknown");
    }
}
