// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.foreign.Status;
import io.nebis.spring.Idempotent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** With JDBC's own transaction manager: savepoints, a second instance, and refusals at start-up. */
abstract class JdbcCases extends CallersTransactionCases {
    public static class NotTransactional {
        @Idempotent(bizType = "wrong", mode = "atomic", settings = "key-rule=all-parameters")
        public void run(String key) {
        }
    }

    public static class ReadOnly {
        @Idempotent(bizType = "wrong", mode = "atomic", settings = "key-rule=all-parameters")
        @Transactional(readOnly = true)
        public void run(String key) {
        }
    }

    public static class RecordsElsewhere {
        @Idempotent(bizType = "misplaced", mode = "atomic", settings = "key-rule=all-parameters")
        @Transactional
        public void run(String key) {
        }
    }

    /** Its transactions go to the database of the records today, but may go elsewhere for the next call. */
    public static class Routed {
        @Bean
        JdbcTransactionManager transactionManager(DataSource target) {
            AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return "only";
                }
            };
            routing.setTargetDataSources(Map.of("only", target));
            routing.afterPropertiesSet();
            return new JdbcTransactionManager(new LazyConnectionDataSourceProxy(routing));
        }

        @Bean
        JdbcTemplate jdbcTemplate(JdbcTransactionManager transactions) {
            return new JdbcTemplate(transactions.getDataSource());
        }
    }

    JdbcCases(Application.Server server) {
        super(server, false);
    }

    @Test
    void aRollbackToAnEarlierSavepointAllowsARetry() throws Exception {
        inside(transaction(), status -> {
            Object savepoint = status.createSavepoint();
            payments.required(key);
            status.rollbackToSavepoint(savepoint);
        });
        assertStored(0, Status.FAIL);
        inside(transaction(), status -> {
            payments.required(key);
            status.rollbackToSavepoint(status.createSavepoint());
        });
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void anAttemptThatLostItsLeaseRollsBack() throws Exception {
        try (var second = Application.on(server, false, folder).sources(Payments.class).run()) {
            Payments other = second.getBean(Payments.class);
            other.onNextRun(() -> "receipt of the second instance");
            payments.onNextRun(() -> {
                await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> other.shortLease(key) != null);
                return "receipt of the first instance";
            });
            assertProblem("fenced-off", () -> payments.shortLease(key));
        }
        assertThat(payments.shortLease(key)).isEqualTo("receipt of the second instance");
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aProcessThatDiesAfterItsCommitLeavesTheResponse() throws Exception {
        Process instance = new ProcessBuilder(List.of(Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx384m",
                "-Dnebis.library.path=" + System.getProperty("nebis.library.path"),
                "-cp", System.getProperty("java.class.path"), Application.class.getName(),
                server.name(), folder.toString(), key)).redirectErrorStream(true).start();
        String output = new String(instance.getInputStream().readAllBytes());
        assertThat(instance.waitFor()).as(output).isEqualTo(137);
        assertThat(payments.required(key)).isEqualTo("receipt of the dead instance");
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aRoutingDataSourceGetsTheStatement() throws Exception {
        try (var routed = Application.on(server, false, folder).sources(Routed.class, Payments.class).run()) {
            List<Status> afterCommit = new ArrayList<>();
            routed.getBean(Payments.class).onNextRun(() -> {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        afterCommit.add(status());
                    }
                });
                return null;
            });
            routed.getBean(Payments.class).required(key);
            assertThat(afterCommit).containsExactly(Status.SUCCESS);
            assertThat(status()).isEqualTo(Status.SUCCESS);
        }
    }

    @Test
    void atomicModeWithoutAFittingTransactionStopsTheStart() {
        assertRefused(NotTransactional.class, "its method is not @Transactional");
        assertRefused(ReadOnly.class, "read-only");
        assertRefused(RecordsElsewhere.class, "cannot update the table tx_");
    }

    private void assertRefused(Class<?> bean, String reason) {
        assertThatThrownBy(() -> Application.on(server, false, folder).sources(bean)
                .properties("logging.level.org.springframework=off").run().close())
                .hasStackTraceContaining(reason).hasStackTraceContaining("`mode: execute`");
    }
}
