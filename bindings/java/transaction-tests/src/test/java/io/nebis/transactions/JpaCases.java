// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.engine.foreign.Status;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataIntegrityViolationException;

/** With Hibernate and its transaction manager. */
abstract class JpaCases extends CallersTransactionCases {
    private Invoices invoices;

    JpaCases(Application.Server server) {
        super(server, true);
    }

    @BeforeEach
    void createInvoice() {
        invoices = context.getBean(Invoices.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS tx_invoices "
                + "(id VARCHAR(64) PRIMARY KEY, version BIGINT, cents BIGINT)");
        jdbc.update("INSERT INTO tx_invoices VALUES (?, 0, 500)", key);
    }

    @Test
    void theStoredResponseHasWhatTheFlushAssigned() {
        Invoice first = invoices.raise(key, key);
        Invoice replayed = invoices.raise(key, key);
        assertThat(first.getVersion()).isOne();
        assertThat(replayed.getVersion()).isOne();
        assertThat(jdbc.queryForObject("SELECT cents FROM tx_invoices WHERE id = ?", Long.class, key)).isEqualTo(600);
    }

    @Test
    void aWriteThatWaitsInTheCallersSessionCounts() {
        String receipt = transaction().execute(status -> invoices.openInCallersTransaction(key + "-new"));
        assertThat(invoices.openInCallersTransaction(key + "-new")).isEqualTo(receipt);
    }

    @Test
    void aFailedFlushAllowsARetry() {
        assertThatThrownBy(() -> invoices.open(key, key)).isInstanceOf(DataIntegrityViolationException.class);
        assertThat(status()).isEqualTo(Status.FAIL);
        jdbc.update("DELETE FROM tx_invoices WHERE id = ?", key);
        invoices.open(key, key);
        assertThat(status()).isEqualTo(Status.SUCCESS);
    }

    @Test
    void aFailedFlushAllowsARetryWithASeparateStore() {
        assertThatThrownBy(() -> invoices.openWithRecordsInSqlite(key, key))
                .isInstanceOf(DataIntegrityViolationException.class);
        jdbc.update("DELETE FROM tx_invoices WHERE id = ?", key);
        invoices.openWithRecordsInSqlite(key, key);
        assertThat(jdbc.queryForObject("SELECT cents FROM tx_invoices WHERE id = ?", Long.class, key)).isZero();
    }
}
