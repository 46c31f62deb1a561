// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.engine.SimulatedCrash;
import io.nebis.shop.Services;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.test.CrashReport.Verdict;
import java.sql.Connection;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

/** A "database" method whose transactions are below it, on every database. */
abstract class WriteMarkCases extends ShopCases {
    @Autowired TransactionTemplate transactions;

    final String order = UUID.randomUUID().toString();

    /** Ends the running attempt's lease, and returns whether a retry then runs. */
    boolean runsAgainAfterACrash() {
        SimulatedCrash.kill(((Execution) IdempotentContext.current()).call());
        Services.BODY.set(unused -> { });
        try {
            CompletableFuture.runAsync(() -> services.runWithoutTransaction(order), task -> new Thread(task).start())
                    .join();
            return true;
        } catch (CompletionException refused) {
            assertThat(((IdempotentException) refused.getCause()).getProblem()).isEqualTo("outcome-unknown");
            return false;
        }
    }

    boolean runsAgainAfter(Runnable work) {
        CompletableFuture<Boolean> runs = new CompletableFuture<>();
        Services.BODY.set(unused -> {
            work.run();
            runs.complete(runsAgainAfterACrash());
        });
        try {
            services.runWithoutTransaction(order);
        } catch (IdempotentException replaced) {
            assertThat(replaced.getProblem()).isEqualTo("fenced-off");
        }
        return runs.getNow(null);
    }

    void write() {
        jdbc.update("INSERT INTO crash_points VALUES (?)", order);
    }

    private TransactionTemplate transaction(int isolation, boolean readOnly) {
        TransactionTemplate template = new TransactionTemplate(transactions.getTransactionManager());
        template.setIsolationLevel(isolation);
        template.setReadOnly(readOnly);
        return template;
    }

    /** A mark with a commit of its own would hold the key after a death just before the service's commit. */
    @ParameterizedTest
    @CsvSource({"aboveService, orders", "stepAboveService, points"})
    void nothingBeforeTheServicesCommitNeedsAnOperator(String path, String counter) {
        CrashReport report = plan(path, counter).verify();
        assertThat(report.rows().stream().takeWhile(row -> !"die after commit".equals(row.scenario())).toList())
                .allMatch(row -> row.verdict() == Verdict.OK).map(CrashReport.Row::scenario)
                .contains("die before commit", "fail before commit");
        assertThat(scenarios(report, Verdict.OPERATOR)).contains("die after commit", "fail after commit");
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto-commit", "batch", "serializable", "DDL", "COMMIT", "unwrap", "setAutoCommit",
        "nested method", "log row in an open transaction"})
    void noWriteBecomesDurableWithoutAMark(String way) {
        assertThat(runsAgainAfter(() -> {
            switch (way) {
                case "auto-commit" -> write();
                case "batch" -> jdbc.batchUpdate("INSERT INTO crash_points VALUES ('batch')");
                case "serializable" -> transaction(Connection.TRANSACTION_SERIALIZABLE, false)
                        .executeWithoutResult(open -> write());
                case "DDL", "COMMIT" -> transactions.executeWithoutResult(open -> {
                    write();
                    jdbc.execute("DDL".equals(way) ? "DROP TABLE IF EXISTS crash_none" : way);
                    open.setRollbackOnly();
                });
                case "unwrap" -> jdbc.execute((Connection open) -> open.createStatement().unwrap(Statement.class));
                case "setAutoCommit" -> jdbc.execute((Connection open) -> {
                    open.setAutoCommit(false);
                    open.createStatement().execute("INSERT INTO crash_points VALUES ('implicit')");
                    open.setAutoCommit(true);
                    return null;
                });
                case "nested method" -> services.place(order);
                default -> transactions.executeWithoutResult(open ->
                        IdempotentContext.current().withoutEffect(this::write));
            }
        })).isFalse();
    }

    @Test
    void anInjectedLockConflictReachesTheCatchOfARetryLoop() {
        Services.BODY.set(unused -> {
            try {
                write();
            } catch (ConcurrencyFailureException swallowed) {
                assertThat(swallowed).hasMessageContaining(Probes.INJECTED);
            }
        });
        assertThat(counting(crashTest.of(services::runWithoutTransaction), "points").run().toString())
                .contains("LOST: After the failure, the method returns a value that counts as a success");
    }

    @Test
    void aFailureThatIsReplayedAfterAllEffectsFailsTheTest() {
        Services.BODY.set(unused -> {
            write();
            crashTest.call("cache", () -> null);
        });
        CrashReport report = counting(crashTest.of(services::runWithoutTransaction), "points").run();
        assertThat(scenarios(report, Verdict.STUCK)).containsExactly("fail before cache", "fail after cache");
        assertThat(report.toString()).contains("every effect is done, but a failure is replayed", "in commitsIn");
    }

    @Test
    void readsRollbacksAndLogRowsNeedNoMark() {
        assertThat(runsAgainAfter(() -> {
            count("points", order);
            transactions.execute(open -> count("points", order));
            transaction(-1, true).execute(open -> count("points", order));
            IdempotentContext.current().withoutEffect(this::write);
            transactions.executeWithoutResult(open -> {
                IdempotentContext.current().withoutEffect(() -> services.audit(order));
                write();
                open.setRollbackOnly();
            });
        })).isTrue();
    }

    @Test
    void aCrashInACallersTransactionStaysUnknown() {
        transactions.executeWithoutResult(open -> assertThat(runsAgainAfter(this::write)).isFalse());
    }

    @Test
    void anAttemptThatHasLostItsKeyCannotCommit() {
        Services.BODY.set(unused -> {
            assertThatThrownBy(() -> transactions.executeWithoutResult(open -> {
                write();
                assertThat(runsAgainAfterACrash()).isTrue();
            })).hasStackTraceContaining("Nebis has stopped a write");
            assertThatThrownBy(this::write).hasStackTraceContaining("no longer owns its record");
        });
        assertThatThrownBy(() -> services.runWithoutTransaction(order)).hasNoCause().hasMessageContaining("taken over");
        assertThat(count("points", order)).isZero();
    }

    @Test
    void aLiveAttemptThatWroteNothingFreesItsKeyDespiteItsMark() {
        Services.BODY.set(unused -> Assert.state(
                jdbc.update("DELETE FROM crash_points WHERE reference = ?", order) == 1, "no points"));
        assertThatThrownBy(() -> services.runWithoutTransaction(order)).hasMessage("no points");
        write();
        services.runWithoutTransaction(order);
        assertThat(count("points", order)).isZero();
    }
}
