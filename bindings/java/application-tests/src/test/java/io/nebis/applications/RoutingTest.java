// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A method behind a routing data source. The records are in PostgreSQL, its default target. */
class RoutingTest {
    private static final ThreadLocal<String> TARGET = new ThreadLocal<>();
    private static final JdbcTemplate HOME = new JdbcTemplate(source(App.POSTGRES));
    private static final JdbcTemplate OTHER = new JdbcTemplate(source(App.MARIADB));
    private static App app;

    static class Payments {
        @Autowired
        private JdbcTemplate jdbc;

        /** The lazy connection takes the target that is chosen here, after the transaction has begun. */
        @Transactional
        @Idempotent(bizType = "routed", effects = "database", keyExpression = "#order", scope = "public",
                settings = {"compare=key", "lock-expire-millis=2s", "budget-millis=1s"})
        public String pay(String order, String target, String halt) {
            TARGET.set(target);
            jdbc.update("INSERT INTO ledger VALUES (?)", order);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    haltAt("before-commit", halt);
                }

                @Override
                public void afterCommit() {
                    haltAt("after-commit", halt);
                }
            });
            haltAt("in-method", halt);
            if ("refuse".equals(halt)) {
                throw new IllegalStateException("balance too low");
            }
            return App.unique();
        }

        private static void haltAt(String point, String chosen) {
            if (point.equals(chosen)) {
                Runtime.getRuntime().halt(137);
            }
        }
    }

    static class Router {
        @Bean
        DataSource dataSource() {
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return TARGET.get();
                }
            };
            router.setTargetDataSources(Map.of("other", source(App.MARIADB)));
            router.setDefaultTargetDataSource(source(App.POSTGRES));
            router.afterPropertiesSet();
            return new LazyConnectionDataSourceProxy(router);
        }
    }

    private final String order = App.unique();

    /** An instance that dies. The arguments are those of {@link Payments#pay}. */
    public static void main(String[] arguments) {
        start();
        app.bean(Payments.class).pay(arguments[0], arguments[1], arguments[2]);
    }

    @BeforeAll
    static void start() {
        app = App.start(List.of(Router.class, Payments.class), App.NO_FAILURES,
                "spring.main.web-application-type=none", "nebis.idempotent.scheduler-enabled=false");
        List.of(HOME, OTHER).forEach(jdbc ->
                jdbc.execute("CREATE TABLE IF NOT EXISTS ledger (entry VARCHAR(64) NOT NULL)"));
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"home", "other"})
    void eitherDatabaseRunsAgainAfterARollbackAndReplaysAfterACommit(String target) {
        Payments payments = app.bean(Payments.class);
        assertThatThrownBy(() -> payments.pay(order, target, "refuse")).hasMessage("balance too low");
        assertThat(retry(target)).isEqualTo(retry(target)).hasSize(order.length());
        assertThat(List.of(rows(HOME), rows(OTHER))).isEqualTo(target.equals("home") ? List.of(1, 0) : List.of(0, 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"before-commit", "after-commit"})
    void aCrashOnTheRecordsDatabaseIsExactlyOnce(String point) throws Exception {
        crash("home", point);
        assertThat(retry("home")).isEqualTo(retry("home")).hasSize(order.length());
        assertThat(rows(HOME)).isOne();
    }

    @Test
    void aCrashAfterACommitOnAnotherDatabaseIsNotRepeated() throws Exception {
        crash("other", "after-commit");
        assertThat(retry("other")).isEqualTo("outcome-unknown");
        assertThat(rows(OTHER)).isOne();
    }

    @Test
    void aCrashInsideTheMethodRunsAgainOnAnotherDatabaseToo() throws Exception {
        crash("other", "in-method");
        assertThat(retry("other")).hasSize(order.length());
        assertThat(rows(OTHER)).isOne();
    }

    private void crash(String target, String point) throws Exception {
        Process instance = new ProcessBuilder(ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
                "-Dnebis.library.path=" + System.getProperty("nebis.library.path"), RoutingTest.class.getName(), order,
                target, point).redirectErrorStream(true).start();
        String output = new String(instance.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(instance.waitFor()).as(output).isEqualTo(137);
    }

    /** Returns the value, or the first problem that waiting does not end. */
    private String retry(String target) {
        return await().atMost(App.PATIENCE).pollInSameThread().until(() -> {
            try {
                return app.bean(Payments.class).pay(order, target, "");
            } catch (IdempotentException refusal) {
                return refusal.getProblem();
            }
        }, outcome -> !List.of("in-progress", "unavailable").contains(outcome));
    }

    private int rows(JdbcTemplate database) {
        return database.queryForObject("SELECT count(*) FROM ledger WHERE entry = ?", Integer.class, order);
    }

    private static DataSource source(String url) {
        return new DriverManagerDataSource(url, "app", "app-secret");
    }
}
