// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentCallerResolver;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Transactional;

/** The two ways from the original design's table to Nebis, on MySQL. */
class DesignTableTest {
    private static final String COLUMNS = """
            (id BIGINT AUTO_INCREMENT PRIMARY KEY, trace_id VARCHAR(128) NOT NULL UNIQUE, biz_type VARCHAR(64) NOT NULL,
             status TINYINT NOT NULL DEFAULT 0, request_body TEXT, response_body TEXT, expire_time DATETIME NOT NULL,
             create_time DATETIME NOT NULL DEFAULT CURRENT_TIMESTAMP,
             update_time DATETIME NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP)""";
    private static final String INSERT = " (trace_id, biz_type, status, response_body, expire_time) "
            + "VALUES (?, ?, ?, ?, NOW() + INTERVAL ? DAY)";

    private final String key = App.unique();
    private final String table = "design_" + key.substring(0, 8);
    private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(App.MYSQL, "app", "app-secret"));

    static class Orders {
        @Autowired JdbcTemplate jdbc;

        @Transactional
        @Idempotent(bizType = "ownOrder", keyExpression = "#id", scope = "caller")
        public int own(String id) {
            return jdbc.update("INSERT INTO design_orders VALUES (?)", id);
        }

        @Transactional
        @Idempotent(bizType = "sharedOrder", keyExpression = "#id", scope = "public")
        public int shared(String id) {
            return jdbc.update("INSERT INTO design_orders VALUES (?)", id);
        }
    }

    static class LoggedIn implements IdempotentCallerResolver {
        @Override
        public String principal() {
            return "ann";
        }
    }

    /** The design's component: an INSERT before the transaction, which a duplicate fails. */
    @Aspect
    @Order(1)
    static class OldAspect {
        @Autowired JdbcTemplate jdbc;
        @Value("${old-table}") String table;

        @Around("execution(* own(..)) && args(id)")
        Object guard(ProceedingJoinPoint call, String id) throws Throwable {
            jdbc.update("INSERT INTO " + table + INSERT, id, "ownOrder", 0, null, 1);
            Object value = call.proceed();
            jdbc.update("UPDATE " + table + " SET status = 1 WHERE trace_id = ?", id);
            return value;
        }
    }

    @BeforeEach
    void createTables() {
        jdbc.execute("CREATE TABLE IF NOT EXISTS design_orders (id VARCHAR(64))");
        jdbc.execute("CREATE TABLE " + table + COLUMNS);
    }

    private App start(List<Class<?>> beans, String setting) {
        return App.start(beans, "spring.datasource.url=" + App.MYSQL,
                "nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none", "old-table=" + table,
                setting);
    }

    private int rows(String id) {
        return jdbc.queryForObject("SELECT count(*) FROM design_orders WHERE id = ?", Integer.class, id);
    }

    @Test
    void anAdoptedSuccessIsRefusedToAUserAndReplayedInThePublicScope(@TempDir Path folder) throws Exception {
        jdbc.update("INSERT INTO " + table + INSERT, "expired", "ownOrder", 1, "7", -1);
        jdbc.update("INSERT INTO " + table + INSERT, "done", "ownOrder", 1, "7", 1);
        jdbc.update("INSERT INTO " + table + INSERT, "running", "ownOrder", 0, null, 1);
        jdbc.update("INSERT INTO " + table + INSERT, "failed", "ownOrder", 2, null, 1);
        jdbc.update("INSERT INTO " + table + INSERT, "shared", "sharedOrder", 1, "7", 1);
        Path config = Files.writeString(folder.resolve("nebis.yaml"), "nebis: {idempotent: {table-name: " + table
                + ", datasources: {primary: {url: 'mysql://admin:admin-secret@" + System.getenv("NEBIS_TEST_MYSQL")
                + "/app'}}}}");
        Process migration = new ProcessBuilder(System.getProperty("nebis.program"), "migrate", "up", "--config",
                config.toString()).redirectErrorStream(true).start();
        String output = new String(migration.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(migration.waitFor()).as(output).isZero();

        try (App app = start(List.of(Orders.class, LoggedIn.class), "nebis.idempotent.table-name=" + table)) {
            Orders orders = app.bean(Orders.class);
            for (String id : List.of("done", "running")) {
                assertThatThrownBy(() -> orders.own(id)).extracting("problem").isEqualTo("other-credential");
                assertThat(rows(id)).isZero();
            }
            assertThat(orders.shared("shared")).isEqualTo(7);
            assertThat(Stream.of("expired", "failed", key, key).map(orders::own)).containsOnly(1);
            assertThat(rows(key)).isOne();
        }
    }

    @Test
    void eachStageOfARollingDeployRunsBesideTheNext() {
        String nebis = "nebis.idempotent.service=rolling"; // in its own table
        List<Class<?>> withAspect = List.of(Orders.class, LoggedIn.class, OldAspect.class);
        try (App old = start(withAspect, "nebis.idempotent.enabled=false"); App both = start(withAspect, nebis);
                App last = start(List.of(Orders.class, LoggedIn.class), nebis)) {
            for (List<App> pair : List.of(List.of(old, both), List.of(both, old), List.of(both, last),
                    List.of(last, both))) {
                String id = App.unique();
                assertThat(pair.get(0).bean(Orders.class).own(id)).isOne();
                catchThrowable(() -> pair.get(1).bean(Orders.class).own(id));
                assertThat(rows(id)).isOne();
            }
        }
    }
}
