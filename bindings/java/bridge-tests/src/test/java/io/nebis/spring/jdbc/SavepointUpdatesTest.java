// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.alibaba.druid.pool.DruidDataSource;
import io.nebis.engine.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;

class SavepointUpdatesTest {
    @ParameterizedTest
    @CsvSource({"autosave=never,stat", "autosave=always,stat", "autosave=conservative,stat", "prepareThreshold=-1,stat",
        "preferQueryMode=simple,stat", "autosave=never,wall"})
    void aFailedUpdateLeavesTheTransactionAsItWas(String option, String filter) throws SQLException {
        String table = "marked_" + UUID.randomUUID().toString().substring(0, 8);
        try (DruidDataSource pool = new DruidDataSource()) {
            pool.setUrl("jdbc:postgresql://" + System.getenv("NEBIS_TEST_POSTGRES") + "/postgres?" + option);
            pool.setUsername("app");
            pool.setPassword("app-secret");
            pool.setFilters(filter);
            JdbcTemplate jdbc = new JdbcTemplate(pool);
            jdbc.execute("CREATE TABLE " + table + " (n int8 CHECK (n < 9))");
            try (Connection connection = pool.getConnection(); var own = connection.createStatement()) {
                connection.setAutoCommit(false);
                own.execute("INSERT INTO " + table + " VALUES (1)");
                SavepointUpdates updates = new SavepointUpdates(connection.getMetaData());
                assertThat(updates.run(connection, change(table + "_missing", 1, 2))).isFalse();
                assertThat(updates.run(connection, change(table, 1, 2))).isTrue();
                assertThat(updates.run(connection, change(table, 1, 3))).isFalse();
                assertThat(updates.run(connection, change(table, 2, 9))).isFalse();
                connection.commit();
            }
            assertThat(jdbc.queryForList("SELECT n FROM " + table, Long.class)).containsExactly(2L);
        }
    }

    private static Statement change(String table, long from, long to) {
        return new Statement("UPDATE " + table + " SET n = ? WHERE n = ?", List.of(to, from), 0);
    }
}
