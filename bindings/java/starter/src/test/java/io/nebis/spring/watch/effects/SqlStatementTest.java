// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.nebis.spring.watch.sql.ChangedRows;
import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlStatement;
import io.nebis.spring.watch.sql.SqlStatement.Kind;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.mock.env.MockEnvironment;

/** What the text of a statement shows, before any server is asked. */
class SqlStatementTest {
    private record Session(SqlDialect dialect, Object database) implements Doubt.Session { }

    @ParameterizedTest
    @EnumSource
    void ordinaryQueriesAreReads(SqlDialect dialect) {
        assertThat(List.of("SELECT count(*) FROM a FOR UPDATE ", "/* x */ -- y\n (select update_time from a);",
                "WITH b (c) AS (SELECT 1) SELECT * FROM b", "select nextval('ids')", "call next value for ids",
                "select 'pay(1); delete from a', \"update\", a.delete from a for no key update",
                "select replace(a, 'b', 'c'), cast(a as decimal(9, 2)), rank() over (order by (a)) from t",
                "select * from (values (1)) as v (a) where exists (select 1) and a in (1, 2)",
                "select {fn ucase(a)} from t", "select 1; select 2", "SET search_path TO shop",
                "set names utf8mb4", "USE shop", "show create table a")).noneMatch(sql -> mayWrite(sql, dialect));
    }

    @ParameterizedTest
    @EnumSource
    void whatIsNotCertainlyAReadMayWrite(SqlDialect dialect) {
        assertThat(List.of("{call pay(?)}", "{? = call pay}", "call shop.pay", "select pay(?)", "select pay (?) from a",
                "select \"public\".\"pay\"(?)", "select pay/**/(1)", "select * from pay(?)", "select shop.lower(a)",
                "select \"lower\"(a)", "select distinct on (a) pay(b) from c", "select [dbo].[pay](1)",
                "select 1; delete from a", "show tables; delete from a", "select * into b from a", "select 'open",
                "WITH b AS (UPDATE a SET c = 1 RETURNING c) SELECT * FROM b", "explain analyze delete from a",
                "TRUNCATE a", "begin pay; end;", "select U&\"p\\0061y\"(1)", "set autocommit = 1",
                "SET STATEMENT a = 1 FOR DELETE FROM b", "SET @a = pay(1)")).allMatch(sql -> mayWrite(sql, dialect));
    }

    @Test
    void eachServerHasItsOwnCommentsAndQuotes() {
        assertThat(List.of("select 1 # pay(1)", "select 1 --pay(1)", "select /* /* */ pay(1) -- */",
                "select /*! pay(1), */ 1", "select $a$, pay(1), $a$"))
                .extracting(sql -> mayWrite(sql, SqlDialect.POSTGRES) + " " + mayWrite(sql, SqlDialect.MYSQL))
                .containsExactly("true false", "false true", "false true", "false true", "false true");
        // A session's settings decide which of these calls the function.
        assertThat(List.of("select '\\', pay(1) -- '", "select '\\'', pay(1) -- '"))
                .allMatch(sql -> mayWrite(sql, SqlDialect.POSTGRES) && mayWrite(sql, SqlDialect.MYSQL));
    }

    /** The receipt middleware has the same cases, and its tests run them on the servers. */
    @ParameterizedTest
    @CsvSource({"postgresql, POSTGRES", "mysql, MYSQL"})
    void theSharedCasesAgree(String name, SqlDialect dialect) throws IOException {
        for (JsonNode one : new ObjectMapper().readTree(new File("../../../tests/receipts/statement_cases.json"))) {
            String sql = one.get("sql").asText();
            boolean writes = one.path("writes").toString().contains(name);
            if (writes || one.path("reads").toString().contains(name)) {
                assertThat(SqlStatement.of(sql, dialect).kind() == Kind.CHANGE || mayWrite(sql, dialect)).as(sql)
                        .isEqualTo(writes);
            }
        }
    }

    @Test
    void aCountCoversOnlyTheMainStatement() {
        assertThat(List.of("with a as (select 1) update b set c = 1", "insert into a (b) values (1)",
                "insert into a values (1) on duplicate key update b = 2")).allMatch(sql ->
                SqlStatement.of(sql, SqlDialect.MYSQL).kind() == Kind.CHANGE && !mayWrite(sql, SqlDialect.MYSQL));
        assertThat(List.of("with a as (delete from c) update b set c = 1", "update a set b = 1; update c set d = 1",
                "update a set b = 1 where pay(1) = 0")).allMatch(sql -> mayWrite(sql, SqlDialect.POSTGRES));
    }

    @Test
    void aChangeWithoutACountIsCertainOnlyIfItCannotSkipRows() {
        assertThat(List.of("insert into a values (1)", "insert ignore into a values (1)", "update a set b = 1"))
                .extracting(sql -> ChangedRows.UNKNOWN.doubtAfter(SqlStatement.of(sql, SqlDialect.MYSQL)) == null)
                .containsExactly(true, false, false);
    }

    @ParameterizedTest
    @EnumSource
    void noTextMakesTheParserFail(SqlDialect dialect) {
        List<String> parts = List.of("'", "\"", "`", "$", "$$", "\\", "/*", "*/", "--", "#", "(", ")", ";", ".", "]",
                "with ", "call ", "update ", "e", "u&", "\n", "\0", "名");
        Random random = new Random(1);
        for (int i = 0; i < 3000; i++) {
            String sql = String.join("", random.ints(random.nextInt(8), 0, parts.size()).mapToObj(parts::get).toList());
            assertThat(SqlStatement.of(sql, dialect).text()).isEqualTo(sql);
        }
    }

    @Test
    void aReadOnlyFunctionIsNamedWithOrWithoutItsSchema() {
        ReadOnlyFunctions readOnly = readOnly("Balance, shop.rate");
        assertThat(List.of("select balance(1)", "select \"a\".\"BALANCE\"(1)", "{call shop.rate(1)}", "select rate(1)",
                "select balance(pay(1))")).extracting(sql -> doubt(sql, SqlDialect.OTHER).remains(readOnly))
                .containsExactly(false, false, false, true, true);
        assertThatThrownBy(() -> readOnly("balance()"))
                .hasMessageContainingAll(ReadOnlyFunctions.PROPERTY, "balance()");
    }

    @Test
    void aDoubtBeyondTheLimitIsKept() {
        Doubts doubts = new Doubts(readOnly(""));
        for (int i = 0; i < 2000; i++) {
            doubts.add(new Doubts.Entry(doubt("select " + i, SqlDialect.OTHER), null, () -> Writes.COMMITTED));
        }
        assertThat(doubts.unsettled().get(0).doubts()).hasSize(512);
        assertThat(doubts.remaining()).isEmpty();
        doubts.add(new Doubts.Entry(doubt("select pay(1)", SqlDialect.OTHER), null, () -> Writes.COMMITTED));
        assertThat(doubts.remaining()).hasSize(1);
    }

    private static boolean mayWrite(String sql, SqlDialect dialect) {
        return doubt(sql, dialect).remains(readOnly(""));
    }

    private static Doubt doubt(String sql, SqlDialect dialect) {
        return new Doubt(SqlStatement.of(sql, dialect), new Session(dialect, "shop"));
    }

    private static ReadOnlyFunctions readOnly(String names) {
        return ReadOnlyFunctions.of(new MockEnvironment().withProperty(ReadOnlyFunctions.PROPERTY, names));
    }
}
