// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MysqlWritesTest extends InnodbWriteCases {
    MysqlWritesTest() {
        super("jdbc:mysql://" + System.getenv("NEBIS_TEST_MYSQL"));
    }

    /** MySQL has no sequences. */
    @Override
    String nextIdQuery() {
        return "select uuid_short()";
    }

    @Override
    boolean hasReturning() {
        return false;
    }

    @Test
    void theServerIsMysql84WithItsOwnDriver() throws SQLException {
        assertThat(jdbc.queryForObject("select version()", String.class)).startsWith("8.4.").doesNotContain("MariaDB");
        try (Connection connection = jdbc.getDataSource().getConnection()) {
            assertThat(connection.getMetaData().getDriverName()).isEqualTo("MySQL Connector/J");
        }
    }

    @ParameterizedTest
    @CsvSource({"*.*, RUNS", "writes.*, RUNS", "`wri%`.*, RUNS", "writes.account, RUNS", "writes.ledger, REPLAYED",
        "app.*, REPLAYED"})
    void anIgnoredInsertStaysInDoubtUnlessTheUserMaySeeTriggers(String triggerScope, Retry expected) {
        judge.execute("drop user if exists teller");
        judge.execute("create user teller identified by 'teller-secret'");
        judge.execute("grant select, insert on *.* to teller");
        judge.execute("grant trigger on " + triggerScope + " to teller");
        RecordingPool.withLogin("teller", "teller-secret", () -> {
            assertThat(afterRefusal(requests::plain, sql("insert ignore into account (id) values (1)")))
                    .isEqualTo(expected);
            assertThat(afterRefusal(requests::plain, sql("insert into ledger select id from account where id = 9")))
                    .isEqualTo(Retry.RUNS);
        });
    }

    @Test
    void aRoutineStaysInDoubtIfItsSourceIsRefused() {
        judge.execute("create function greeting() returns text deterministic return 'hello'");
        assertThat(afterException(requests::plain, sql("select greeting()"))).isEqualTo(Retry.RUNS);
        RecordingPool.withRewrite(sql -> sql.replace("SHOW CREATE", "SHOW NOTHING"), () -> {
            assertThat(afterException(requests::plain, sql("select greeting()"))).isEqualTo(Retry.UNKNOWN);
            assertThat(afterException(requests::plain, sql("select balance(1)"))).isEqualTo(Retry.RUNS);
        });
    }
}
