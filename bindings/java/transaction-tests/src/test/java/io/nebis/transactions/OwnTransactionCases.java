// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.foreign.Status;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.Statement;
import java.text.ParseException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Methods that begin their own transaction. */
abstract class OwnTransactionCases extends Fixture {
    OwnTransactionCases(Application.Server server, boolean jpa) {
        super(server, jpa);
    }

    @Test
    void effectAndRecordAreInOneCommit() throws Exception {
        List<Object> seen = new ArrayList<>();
        dataSource.onNextCommit(connection -> {
            seen.addAll(List.of(rows(), status()));
            connection.commit();
            seen.addAll(List.of(rows(), status()));
        });
        payments.required(key);
        assertThat(seen).containsExactly(0, Status.PROCESSING, 1, Status.SUCCESS);
    }

    @Test
    void aReplayTakesNoConnection() throws Exception {
        String receipt = payments.required(key);
        int lent = dataSource.lent();
        assertThat(payments.required(key)).isEqualTo(receipt);
        assertThat(dataSource.lent()).isEqualTo(lent);
    }

    @Test
    void onlyTheDatabaseOfTheRecordsGetsTheStatement() throws Exception {
        assertThat(finishesInTransaction(() -> payments.recordsInSameDatabaseByUrl(key))).isTrue();
        assertThat(finishesInTransaction(() -> payments.serializable(key))).isTrue();
        assertThat(finishesInTransaction(() -> payments.recordsInOtherDatabase(key))).isFalse();
        assertThat(finishesInTransaction(() -> payments.recordsInSqlite(key))).isFalse();
        assertThat(finishesInTransaction(() -> payments.execute(key))).isFalse();
        assertThat(finishesInTransaction(() -> payments.future(key).join())).isFalse();
        assertThat(finishesInTransaction(() -> payments.readOnly(key))).isFalse();
    }

    private boolean finishesInTransaction(Callable<String> call) throws Exception {
        jdbc.update("DELETE FROM tx_record");
        List<Boolean> finished = new ArrayList<>();
        dataSource.onNextCommit(connection -> {
            try (Statement query = connection.createStatement();
                    ResultSet rows = query.executeQuery("SELECT 1 FROM tx_record WHERE status = 1")) {
                finished.add(rows.next());
            }
            connection.commit();
        });
        assertThat(call.call()).isEqualTo(call.call());
        return finished.get(0);
    }

    @Test
    void anExceptionRollsBackAndAllowsARetry() throws Exception {
        throwOnNextRun(new IllegalStateException("the printer is on fire"));
        assertThatThrownBy(() -> payments.required(key)).hasMessage("the printer is on fire");
        assertStored(0, Status.FAIL);
        payments.required(key);
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aFinalExceptionRollsBackAndIsReplayed() {
        throwOnNextRun(new Payments.Declined("no funds"));
        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> payments.refusing(key)).isInstanceOf(Payments.Declined.class)
                    .hasMessage("no funds");
            assertStored(0, Status.REJECTED);
        }
    }

    @Test
    void aSilentRollbackReturnsItsValueAndAllowsARetry() throws Exception {
        rollBackNextRunSilently();
        assertThat(payments.required(key)).isEqualTo("declined");
        assertStored(0, Status.FAIL);
        assertThat(payments.required(key)).startsWith("receipt");
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aRollbackByAnInnerMethodIsNoSuccess() {
        payments.onNextRun(() -> {
            inside(transaction(), status -> status.setRollbackOnly());
            return null;
        });
        assertThatThrownBy(() -> payments.required(key)).isInstanceOf(UnexpectedRollbackException.class);
        assertStored(0, Status.FAIL);
    }

    @Test
    void aRollbackAfterTheStatementIsNoSuccess() throws Exception {
        registerOnNextRun(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                throw new IllegalStateException("vetoed");
            }
        });
        assertThatThrownBy(() -> payments.required(key)).hasMessage("vetoed");
        assertStored(0, Status.FAIL);
        payments.required(key);
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void anExceptionAfterTheCommitDoesNotReleaseTheKey() throws Exception {
        for (Callable<String> call : List.<Callable<String>>of(() -> payments.required(key),
                () -> payments.recordsInSqlite(key))) {
            registerOnNextRun(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    throw new IllegalStateException("no mail server");
                }
            });
            assertThatThrownBy(call::call).hasMessage("no mail server");
            assertThat(call.call()).startsWith("receipt");
        }
        assertThat(rows()).isEqualTo(2);
    }

    private void registerOnNextRun(TransactionSynchronization synchronization) {
        payments.onNextRun(() -> {
            TransactionSynchronizationManager.registerSynchronization(synchronization);
            return null;
        });
    }

    @Test
    void anExceptionThatCommitsIsReplayed() {
        throwOnNextRun(new Payments.Declined("noted and declined"));
        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> payments.required(key)).isInstanceOf(Payments.Declined.class)
                    .hasMessage("noted and declined");
            assertStored(1, Status.SUCCESS);
        }
    }

    @Test
    void aCheckedExceptionCommitsOnce() {
        throwOnNextRun(new ParseException("half done", 7));
        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> payments.required(key)).hasMessage("half done");
            assertStored(1, Status.SUCCESS);
        }
    }

    @Test
    void aRetryableCheckedExceptionRollsBack() throws Exception {
        throwOnNextRun(new IOException("try again"));
        assertThatThrownBy(() -> payments.required(key)).isInstanceOf(IOException.class);
        assertStored(0, Status.FAIL);
        assertThat(payments.required(key)).startsWith("receipt");
    }

    @Test
    void aLostCommitAllowsARetry() throws Exception {
        dataSource.loseNextCommit(false);
        assertThatThrownBy(() -> payments.required(key)).isInstanceOf(RuntimeException.class);
        assertThat(rows()).isZero();
        await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> payments.required(key) != null);
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aCommitWhoseReplyIsLostIsReplayed() throws Exception {
        payments.onNextRun(() -> "first receipt");
        dataSource.loseNextCommit(true);
        assertThat(payments.required(key)).isEqualTo("first receipt");
        assertThat(payments.required(key)).isEqualTo("first receipt");
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void repeatableReadSurvivesTheTimeForARenewal() throws Exception {
        String lease = "SELECT lease_expire_time FROM tx_record";
        payments.onNextRun(() -> {
            long snapshot = context.getBean(JdbcTemplate.class).queryForObject(lease, Long.class);
            long start = System.nanoTime();
            // On PostgreSQL no renewal may come, so there the wait ends after ten intervals.
            await().atMost(Duration.ofSeconds(60)).until(() -> jdbc.queryForObject(lease, Long.class) != snapshot
                    || server == Application.Server.POSTGRES && System.nanoTime() - start > 200_000_000);
            return null;
        });
        payments.repeatableRead(key);
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aSeparateStoreRecordsNoSuccessAfterARollback() throws Exception {
        rollBackNextRunSilently();
        assertThat(payments.recordsInSqlite(key)).isEqualTo("declined");
        throwOnNextRun(new IllegalStateException("the printer is on fire"));
        assertThatThrownBy(() -> payments.recordsInSqlite(key)).hasMessage("the printer is on fire");
        assertThat(payments.recordsInSqlite(key)).startsWith("receipt").isEqualTo(payments.recordsInSqlite(key));
        assertThat(rows()).isOne();
    }

    @Test
    void aSeparateStoreReplaysAnExceptionThatCommits() {
        throwOnNextRun(new Payments.Declined("noted and declined"));
        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> payments.recordsInSqlite(key)).isInstanceOf(Payments.Declined.class);
        }
        assertThat(rows()).isOne();
    }

    @Test
    void aSeparateStoreHoldsACommitInDoubt() {
        dataSource.loseNextCommit(true);
        assertThatThrownBy(() -> payments.recordsInSqlite(key)).isInstanceOf(RuntimeException.class);
        assertProblem("outcome-unknown", () -> payments.recordsInSqlite(key));
        assertThat(rows()).isOne();
    }

    @Test
    void explicitExecuteModeReplaysTheValueOfARollback() throws Exception {
        rollBackNextRunSilently();
        for (int call = 0; call < 2; call++) {
            assertThat(payments.execute(key)).isEqualTo("declined");
            assertStored(0, Status.SUCCESS);
        }
    }

    @Test
    void aFutureWhoseTransactionRolledBackIsNoSuccess() throws Exception {
        rollBackNextRunSilently();
        assertThat(payments.future(key).join()).isEqualTo("declined");
        assertStored(0, Status.UNKNOWN);
    }
}
