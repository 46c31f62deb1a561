// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.engine.foreign.Status;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

/** Methods that are called while a transaction is open. */
abstract class CallersTransactionCases extends OwnTransactionCases {
    CallersTransactionCases(Application.Server server, boolean jpa) {
        super(server, jpa);
    }

    @Test
    void nothingIsReplayedBeforeTheCallerCommits() throws Exception {
        payments.onNextRun(() -> "first receipt");
        inside(transaction(), status -> {
            // On MariaDB this takes a snapshot that is older than the record.
            context.getBean(JdbcTemplate.class).queryForList("SELECT status FROM tx_record");
            assertThat(payments.required(key)).isEqualTo("first receipt");
            assertStored(0, Status.PROCESSING);
            assertProblem("in-progress", () -> payments.required(key));
        });
        assertThat(payments.required(key)).isEqualTo("first receipt");
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void theCallersRollbackAllowsARetry() throws Exception {
        inside(transaction(), status -> {
            payments.required(key);
            status.setRollbackOnly();
        });
        assertStored(0, Status.FAIL);
        payments.required(key);
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aCallerThatCatchesTheFailureCannotCommitTheEffect() {
        throwOnNextRun(new IllegalStateException("the printer is on fire"));
        assertThatThrownBy(() -> inside(transaction(),
                status -> assertThatThrownBy(() -> payments.required(key)).hasMessage("the printer is on fire")))
                .isInstanceOf(UnexpectedRollbackException.class);
        assertStored(0, Status.FAIL);
    }

    @Test
    void requiresNewOutlivesTheCallersRollback() {
        inside(transaction(), status -> {
            payments.requiresNew(key);
            assertStored(1, Status.SUCCESS);
            status.setRollbackOnly();
        });
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aReadOnlyCallerIsRefusedWithTheRemedy() {
        TransactionTemplate readOnly = transaction();
        readOnly.setReadOnly(true);
        assertThatThrownBy(() -> inside(readOnly, status -> payments.required(key)))
                .hasMessageContainingAll("'required'", "read-only", "REQUIRES_NEW");
        assertStored(0, Status.FAIL);
    }

    @Test
    void aCallerAtRepeatableReadWorksOrIsRefusedWithTheRemedy() {
        TransactionTemplate snapshot = transaction();
        snapshot.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
        if (server == Application.Server.POSTGRES) {
            assertThatThrownBy(() -> inside(snapshot, status -> payments.required(key)))
                    .hasMessageContainingAll("isolation level", "REQUIRES_NEW");
            assertStored(0, Status.FAIL);
        } else {
            inside(snapshot, status -> payments.required(key));
            assertStored(1, Status.SUCCESS);
        }
    }

    @Test
    void aSeparateStoreFollowsTheCallersDecision() throws Exception {
        inside(transaction(), status -> {
            payments.recordsInSqlite(key);
            status.setRollbackOnly();
        });
        inside(transaction(), status -> {
            payments.recordsInSqlite(key);
            assertProblem("in-progress", () -> payments.recordsInSqlite(key));
        });
        payments.recordsInSqlite(key);
        assertThat(rows()).isOne();
    }

    @Test
    void aMethodWithoutATransactionWaitsForTheCallersCommit() {
        inside(transaction(), status -> {
            payments.withoutTransaction(key);
            assertStored(0, Status.PROCESSING);
        });
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aMethodWithoutATransactionIsUnknownAfterTheCallersRollback() {
        inside(transaction(), status -> {
            payments.withoutTransaction(key);
            status.setRollbackOnly();
        });
        assertStored(0, Status.UNKNOWN);
    }
}
