// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PostgresWritesTest extends JudgedCases {
    PostgresWritesTest() {
        super("postgres.sql", "jdbc:postgresql://" + System.getenv("NEBIS_TEST_POSTGRES")
                + "/postgres?currentSchema=writes&escapeSyntaxCallMode=callIfNoReturn", "app", "\"");
    }

    @Override
    List<String> ownStatements() {
        return List.of("insert into inbox values (1)", "insert into inbox values (1) returning id",
                "insert into parted values (1)", "delete from ruled", "delete from audited where id = 9",
                "insert into numbered values (1) on conflict do nothing", "select * from guarded",
                "insert into account (id) values (1) on conflict (id) do nothing", "select a.settled from account a",
                "update account set cents = 1 where id = 9 returning id", "select set_config('shop.user', 'a', true)",
                "update account set cents = cents + 1 where id = 1 returning id", "select * from pay(1)",
                "select dynamic(1)", "select pg_advisory_xact_lock(1), nextval('ids'), random(), to_hex(1)",
                "with paid as (insert into ledger values (1) returning entry) select * from paid",
                "update account set cents = 1 where id = 9; insert into ledger values (1)",
                "do $$ begin perform pay(1); end $$", "explain analyze insert into ledger values (1)",
                "select * from generate_series(1, 2) numbers (n), lateral balance(n)");
    }

    @Override
    List<String> ownNoise() {
        return List.of("$x$ pay(1) $$ ' $x$, ", "/* /* */ ' */ ", "E'\\'', ", "'\\', ", "1 # 2, ");
    }

    @Test
    void theOpenTransactionShowsThatAFunctionWroteNothing() {
        for (Method method : List.<Method>of(requests::atomic, requests::recordedAfterCommit)) {
            // A row lock gives the transaction an id, as a write does.
            assertThat(afterRefusal(method, sql("select * from account for update", "select nextval('ids')",
                    "select count(*) from paying where false")))
                    .isEqualTo(Retry.RUNS);
            assertThat(afterRefusal(method, sql("select pay(0)", "select dynamic(0)"))).isEqualTo(Retry.RUNS);
        }
    }

    @Test
    void druidsWallAllowsTheQuestions() throws SQLException {
        ((RecordingPool) jdbc.getDataSource()).behindWall(() -> {
            assertThat(afterRefusal(requests::recordedAfterCommit, sql("select pay(0)"))).isEqualTo(Retry.RUNS);
            assertThat(afterRefusal(requests::recordedAfterCommit, sql("select pay(1)"))).isEqualTo(Retry.REPLAYED);
        });
    }

    @ParameterizedTest
    @CsvSource({"U0001, RUNS", "P0002, RUNS", "P0003, RUNS", "02000, RUNS", "55000, RUNS", "40003, UNKNOWN"})
    void theServerUndoesAStatementWhateverCodeItsFunctionRaises(String code, Retry expected) {
        assertThat(afterException(requests::plain, () -> assertThatThrownBy(sql("select fail('" + code + "')")::run)
                .hasMessageContaining("too low"))).isEqualTo(expected);
    }

    @Test
    void aRollbackDoesNotUndoAWriteThroughALink() {
        String[] server = System.getenv("NEBIS_TEST_POSTGRES").split(":");
        String link = "'host=%s port=%s dbname=postgres user=app password=app-secret'".formatted(server[0], server[1]);
        int before = ledgerRows();
        assertThat(List.of("select dblink_exec(%s, 'insert into writes.ledger values (1)')", "select pay_elsewhere(%s)",
                "select * from dblink(%s, 'select 1') as remote (one int)"))
                .extracting(sql -> afterException(requests::atomic, sql(sql.formatted(link))))
                .containsExactly(Retry.UNKNOWN, Retry.UNKNOWN, Retry.RUNS);
        assertThat(ledgerRows()).isEqualTo(before + 2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "create operator writes.@@@ (rightarg = int, function = writes.charged) | select @@@ 1",
        "create cast (int as writes.receipt) with function writes.charged(int) | select cast(1 as receipt)",
        "create domain writes.paid as int check (writes.charged(value) is not null) | select cast(1 as paid)"})
    void aFunctionThatNoStatementNamesIsFollowed(String definition, String statement) {
        judge.execute("create type writes.receipt as (entry int)");
        try {
            judge.execute("create function writes.charged(int) returns writes.receipt language sql "
                    + "as 'insert into writes.ledger values (1) returning entry'");
            judge.execute(definition);
            int before = ledgerRows();
            assertThat(afterException(requests::plain, sql(statement))).isEqualTo(Retry.UNKNOWN);
            assertThat(ledgerRows()).isEqualTo(before + 1);
        } finally {
            judge.execute("drop type writes.receipt cascade");
        }
    }

    @Test
    void anErrorOfTheDriverUndoesNothing() {
        assertThat(afterException(requests::plain, () ->
                assertThatThrownBy(() -> jdbc.queryForList("insert into ledger values (1)")).rootCause()
                        .hasFieldOrPropertyWithValue("SQLState", "02000"))).isEqualTo(Retry.UNKNOWN);
    }

    @Test
    void aFunctionThatActsOutsideTheTransactionStaysDoubtful() {
        assertThat(afterRefusal(requests::atomic, sql("select pg_notify('orders', 'paid')"))).isEqualTo(Retry.REPLAYED);
    }
}
