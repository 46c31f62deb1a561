// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.IdempotentException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** One application for all tests of a class. Each test has a new key and an empty record table. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Fixture {
    /** In the order of the column `status`. */
    enum Status { PROCESSING, SUCCESS, FAIL, REJECTED, UNKNOWN }

    interface Work {
        void run(TransactionStatus transaction) throws Exception;
    }

    final Application.Server server;
    final boolean jpa;
    Path folder;
    ConfigurableApplicationContext context;
    Payments payments;
    FaultyDataSource dataSource;
    JdbcTemplate jdbc;
    String key;

    Fixture(Application.Server server, boolean jpa) {
        this.server = server;
        this.jpa = jpa;
    }

    @BeforeAll
    void start(@TempDir Path temporary) throws SQLException {
        folder = temporary;
        context = Application.on(server, jpa, folder)
                .sources(jpa ? new Class<?>[] {Payments.class, Invoices.class} : new Class<?>[] {Payments.class}).run();
        payments = context.getBean(Payments.class);
        dataSource = FaultyDataSource.of(context);
        // The pool itself is not bound to any transaction, so the tests see only what is committed.
        jdbc = new JdbcTemplate(dataSource.getTargetDataSource());
        jdbc.execute("CREATE TABLE IF NOT EXISTS tx_payments (payment_key VARCHAR(64) NOT NULL)");
    }

    @AfterAll
    void stop() {
        context.close();
    }

    @BeforeEach
    void reset() {
        key = UUID.randomUUID().toString();
        payments.onNextRun(null);
        jdbc.update("DELETE FROM tx_record");
    }

    Status status() {
        return Status.values()[jdbc.queryForObject("SELECT status FROM tx_record", Integer.class)];
    }

    int rows() {
        return jdbc.queryForObject("SELECT count(*) FROM tx_payments WHERE payment_key = ?", Integer.class, key);
    }

    void assertStored(int rows, Status status) {
        assertThat(rows()).as("committed rows").isEqualTo(rows);
        assertThat(status()).isEqualTo(status);
    }

    static void assertProblem(String problem, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(IdempotentException.class,
                refusal -> assertThat(refusal.getProblem()).isEqualTo(problem));
    }

    void throwOnNextRun(Exception failure) {
        payments.onNextRun(() -> {
            throw failure;
        });
    }

    void rollBackNextRunSilently() {
        payments.onNextRun(() -> {
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            return "declined";
        });
    }

    TransactionTemplate transaction() {
        return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    }

    static void inside(TransactionTemplate transaction, Work work) {
        transaction.executeWithoutResult(status -> {
            try {
                work.run(status);
            } catch (RuntimeException failure) {
                throw failure;
            } catch (Exception failure) {
                throw new IllegalStateException(failure);
            }
        });
    }
}
