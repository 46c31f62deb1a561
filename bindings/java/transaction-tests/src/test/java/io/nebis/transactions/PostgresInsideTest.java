// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.transactions.Fixture.Status;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.UnexpectedRollbackException;

/** With Hibernate and its transaction manager. */
class PostgresInsideTest extends InsideCases {
    PostgresInsideTest() {
        super(createDatabase(), true, "native", "application", "application");
    }

    /** The other tests store different key rules for {@link Invoices}. */
    private static String createDatabase() {
        String url = Application.Server.POSTGRES.url();
        String name = "inside_" + UUID.randomUUID().toString().replace("-", "");
        new JdbcTemplate(new DriverManagerDataSource(url, "admin", "admin-secret"))
                .execute("CREATE DATABASE " + name + " OWNER app");
        return url.replace("/postgres", "/" + name);
    }

    @Override
    void killConnection() {
        jdbc.queryForList("SELECT pg_terminate_backend(?)",
                joined.queryForObject("SELECT pg_backend_pid()", int.class));
    }

    @Test
    void jpaIsFlushedBeforeTheResultIsStored() {
        Invoices invoices = context.getBean(Invoices.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS tx_invoices "
                + "(id VARCHAR(64) PRIMARY KEY, version BIGINT, cents BIGINT)");
        jdbc.update("INSERT INTO tx_invoices VALUES (?, 0, 500)", key);
        assertThatThrownBy(() -> invoices.open(key, key)).isInstanceOf(DataIntegrityViolationException.class);
        assertStored(0);
        assertThat(invoices.raise(key, key).getVersion()).isOne();
        assertThat(invoices.raise(key, key).getVersion()).isOne();
    }

    @Test
    void aCallerWhoseTransactionTheClaimAbortedCannotCommit() {
        loseNextRace();
        assertThatThrownBy(() -> Fixture.inside(snapshot(), status -> {
            joined.update("INSERT INTO tx_payments VALUES (?)", key);
            transfers.sendInSnapshot(key);
        })).isInstanceOf(UnexpectedRollbackException.class).hasMessageContaining("Retry the whole transaction");
        assertStored(1, Status.SUCCESS);
    }
}
