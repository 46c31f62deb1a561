// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;

@DisabledIfEnvironmentVariable(named = "NEBIS_MYSQLD", matches = ".+", disabledReason = "MySQL lacks RETURNING")
class MariadbWritesTest extends JudgedCases {
    MariadbWritesTest() {
        super("mariadb.sql",
                "jdbc:mariadb://" + System.getenv("NEBIS_TEST_MARIADB") + "/writes?createDatabaseIfNotExist=true",
                "admin", "`");
    }

    @Override
    List<String> ownStatements() {
        return List.of("insert ignore into inbox values (1)", "insert ignore into account (id) values (1)",
                "set @paid = pay(1)", "set @cents = balance(1)", "do pay(1)", "select 1 --pay(1)",
                "select /*! pay(1), */ 1", "select get_lock('a', 0), release_lock('a'), next value for ids",
                "set statement max_statement_time = 60 for insert into ledger values (1)");
    }

    @Override
    List<String> ownNoise() {
        return List.of("# it's pay(1)\n", "/* /* */ ", "'\\'', ", "\"pay(1) \\\" '\", ");
    }

    @Test
    void aUserWhoCannotReadDefinitionsKeepsTheDoubtExceptForViews() {
        judge.execute("create user clerk@'127.0.0.1' identified by 'clerk-secret'");
        judge.execute("grant select, insert, execute on writes.* to clerk@'127.0.0.1'");
        RecordingPool.withLogin("clerk", "clerk-secret", () -> assertThat(List.of("select balance(1)",
                "insert ignore into inbox values (1)", "select * from balances", "select count(*) from account"))
                .extracting(sql -> afterRefusal(requests::plain, sql(sql)))
                .containsExactly(Retry.REPLAYED, Retry.REPLAYED, Retry.RUNS, Retry.RUNS));
    }

    @Test
    void aRollbackDoesNotUndoWhatDdlHasCommitted() {
        int before = ledgerRows();
        assertThat(afterException(requests::recordedAfterCommit,
                sql("insert into ledger values (1)", "create or replace table scratch (id int)")))
                .isEqualTo(Retry.REPLAYED);
        assertThat(ledgerRows()).isEqualTo(before + 1);
    }
}
