// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The server ends a transaction, and the application carries on as if it were open. */
class CaughtErrorsTest {
    private static final String REFUSAL = "the database discarded the writes";
    private static volatile Runnable work;

    static class Services {
        @Transactional
        @Idempotent(bizType = "caughtAtomic", effects = "database", keyExpression = "#order")
        public void atomic(String order) {
            work.run();
        }

        @Transactional
        @Idempotent(bizType = "caughtExecute", effects = "database", keyExpression = "#order", mode = "execute")
        public void execute(String order) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void inNewTransaction(Runnable steps) {
            steps.run();
        }

        @Transactional(propagation = Propagation.NESTED)
        public void afterSavepoint(Runnable steps) {
            steps.run();
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Cases {
        App app;
        Services services;
        JdbcTemplate jdbc;
        String key;

        abstract String url();

        /** Causes and catches an error after which the server discards the transaction. */
        abstract void catchFatalError();

        @BeforeAll
        void start() {
            app = App.start(List.of(Services.class), "nebis.idempotent.scope=public", "spring.datasource.url=" + url());
            services = app.bean(Services.class);
            jdbc = app.bean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE IF NOT EXISTS caught_rows (entry VARCHAR(64) PRIMARY KEY)");
        }

        @AfterAll
        void stop() {
            app.close();
        }

        @BeforeEach
        void chooseKey() {
            key = App.unique();
        }

        @Test
        void aPaymentThatTheCallersErrorDiscardsRunsAgain() {
            for (var method : List.<Consumer<String>>of(services::atomic, services::execute)) {
                chooseKey();
                work = () -> insert(key);
                assertThatThrownBy(() -> services.inNewTransaction(() -> {
                    method.accept(key);
                    catchFatalError();
                })).hasStackTraceContaining(REFUSAL);
                assertRetryPaysOnce(method);
            }
        }

        @Test
        void aPaymentThatItsOwnErrorDiscardsRunsAgain() {
            for (var method : List.<Consumer<String>>of(services::atomic, services::execute)) {
                chooseKey();
                work = () -> {
                    insert(key);
                    catchFatalError();
                };
                assertThatThrownBy(() -> method.accept(key)).isInstanceOf(RuntimeException.class);
                assertRetryPaysOnce(method);
            }
        }

        @Test
        void anAuditRowDoesNotMakeItASuccess() {
            work = () -> {
                services.inNewTransaction(() -> insert(App.unique()));
                insert(key);
                catchFatalError();
            };
            assertThatThrownBy(() -> services.atomic(key)).hasStackTraceContaining(REFUSAL);
            assertThatThrownBy(() -> services.atomic(key)).isInstanceOf(IdempotentException.class)
                    .hasMessageContaining("not known");
        }

        @Test
        void anErrorThatASavepointRepairsIsHarmless() {
            assertCommitsDespite(() -> assertThatThrownBy(() -> services.afterSavepoint(() -> insert(key)))
                    .isInstanceOf(DuplicateKeyException.class));
        }

        void assertCommitsDespite(Runnable error) {
            work = () -> {
                insert(key);
                error.run();
            };
            services.atomic(key);
            services.atomic(key);
            assertThat(payments()).isOne();
        }

        void assertRetryPaysOnce(Consumer<String> method) {
            assertThat(payments()).isZero();
            work = () -> insert(key);
            method.accept(key);
            method.accept(key);
            assertThat(payments()).isOne();
        }

        /** The mark keeps a retry from running after a crash. */
        void assertMarksRecord(Runnable commit) {
            work = () -> {
                commit.run();
                assertThat(jdbc.queryForObject("SELECT count(*) FROM idempotent_record WHERE status = 0 AND biz_type "
                        + "LIKE 'caughtAtomic%' AND outcome_ref LIKE 'nebis:%'", Integer.class)).isOne();
            };
            services.atomic(key);
            services.atomic(key);
            assertThat(payments()).isOne();
        }

        void catchDuplicate() {
            assertThatThrownBy(() -> insert(key)).isInstanceOf(DuplicateKeyException.class);
        }

        void insert(String entry) {
            jdbc.update("INSERT INTO caught_rows VALUES (?)", entry);
        }

        int payments() {
            return jdbc.queryForObject("SELECT count(*) FROM caught_rows WHERE entry = ?", Integer.class, key);
        }
    }

    @Nested
    class OnPostgres extends Cases {
        @Override
        String url() {
            return App.POSTGRES;
        }

        @Override
        void catchFatalError() {
            catchDuplicate();
        }

        @Test
        void anErrorAfterMereQueriesIsHarmless() {
            insert(key);
            work = () -> {
                assertThat(payments()).isOne();
                catchDuplicate();
            };
            services.execute(key);
        }

        @Test
        void aProcedureInAnotherTransactionMarksTheRecord() {
            jdbc.execute("CREATE OR REPLACE PROCEDURE caught_pay(text) LANGUAGE sql AS "
                    + "'INSERT INTO caught_rows VALUES ($1)'");
            assertMarksRecord(() -> services.inNewTransaction(() -> jdbc.update("CALL caught_pay(?)", key)));
        }
    }

    @Nested
    class OnMariadb extends InnodbCases {
        @Override
        String url() {
            return App.MARIADB;
        }

        @Override
        String noWaitError() {
            return "Lock wait timeout";
        }
    }

    @Nested
    class OnMysql extends InnodbCases {
        @Override
        String url() {
            return App.MYSQL;
        }

        @Override
        String noWaitError() {
            return "NOWAIT is set";
        }
    }

    abstract static class InnodbCases extends Cases {
        abstract String noWaitError();

        /** InnoDB ends a deadlock by rolling back the transaction that has written less. */
        @Override
        void catchFatalError() {
            String mine = App.unique();
            String theirs = App.unique();
            insert(mine);
            CompletableFuture<?> rival = startRival(theirs, () -> insert(mine));
            assertThatThrownBy(() -> insert(theirs)).hasMessageContaining("Deadlock");
            rival.join();
        }

        @Test
        void errorsThatUndoOnlyTheirStatementAreHarmless() {
            String theirs = App.unique();
            CompletableFuture<Void> done = new CompletableFuture<>();
            CompletableFuture<?> rival = startRival(theirs, done::join);
            try {
                assertCommitsDespite(() -> {
                    catchDuplicate();
                    assertThatThrownBy(() -> jdbc.queryForList(
                            "SELECT * FROM caught_rows WHERE entry = ? FOR UPDATE NOWAIT", theirs))
                            .hasMessageContaining(noWaitError());
                });
            } finally {
                done.complete(null);
                rival.join();
            }
        }

        @Test
        void aCommitByDdlMarksTheRecord() {
            assertMarksRecord(() -> {
                insert(key);
                jdbc.execute("DROP TABLE IF EXISTS caught_scratch");
            });
        }

        /** Returns once another, larger transaction has locked the entry. */
        private CompletableFuture<?> startRival(String entry, Runnable then) {
            CompletableFuture<Void> locked = new CompletableFuture<>();
            CompletableFuture<?> rival = CompletableFuture.runAsync(() -> services.inNewTransaction(() -> {
                jdbc.update("INSERT INTO caught_rows VALUES (uuid())" + ", (uuid())".repeat(99));
                insert(entry);
                locked.complete(null);
                then.run();
            }), task -> new Thread(task).start());
            CompletableFuture.anyOf(locked, rival).join();
            return rival;
        }
    }
}
