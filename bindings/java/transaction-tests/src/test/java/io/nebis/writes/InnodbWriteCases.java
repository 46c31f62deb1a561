// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.watch.effects.LastingWrites;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What MariaDB and MySQL have in common. */
abstract class InnodbWriteCases extends JudgedCases {
    InnodbWriteCases(String serverUrl) {
        super("innodb.sql", serverUrl + "/writes?createDatabaseIfNotExist=true", "admin", "`");
    }

    @Override
    List<String> ownStatements() {
        return List.of("insert ignore into inbox values (1)", "insert ignore into account (id) values (1)",
                "set @paid = pay(1)", "set @cents = balance(1)", "do pay(1)", "select 1 --pay(1)",
                "select /*! pay(1), */ 1", "select get_lock('a', 0), release_lock('a')",
                "select inet6_aton('::1'), bin(2), to_seconds(now()), st_srid(point(1, 1))", "select oct(pay(1))");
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
    void aViewThatWritesIsAnEffectForAUserWhoCannotReadIt() {
        judge.execute("create user viewer@'127.0.0.1' identified by 'viewer-secret'");
        judge.execute("grant select on writes.* to viewer@'127.0.0.1'");
        try {
            RecordingPool.withLogin("viewer", "viewer-secret", () -> {
                learnAsAtStart();
                assertThat(List.of("select * from paying", "select cents from nested", "select * from balances"))
                        .extracting(sql -> afterException(requests::plain, sql(sql)))
                        .containsExactly(Retry.UNKNOWN, Retry.UNKNOWN, Retry.RUNS);
            });
        } finally {
            learnAsAtStart();
        }
    }

    @Test
    void aRollbackDoesNotUndoAWriteToATableWithoutTransactions() {
        judge.execute("delete from journal");
        for (Method method : transactionalMethods()) {
            assertThat(afterException(method, sql("insert into journal values (1)"))).isEqualTo(Retry.UNKNOWN);
            assertThat(afterException(method, sql("insert into ledger select entry from journal",
                    "delete from journal where entry = 9"))).isEqualTo(Retry.RUNS);
        }
        assertThat(judge.queryForObject("select count(*) from journal", int.class)).isEqualTo(3);
    }

    @Test
    void aRollbackDoesNotUndoWhatDdlHasCommitted() {
        int before = ledgerRows();
        assertThat(afterException(requests::recordedAfterCommit,
                sql("insert into ledger values (1)", "create table scratch (id int)")))
                .isEqualTo(Retry.REPLAYED);
        assertThat(ledgerRows()).isEqualTo(before + 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"call commits()", "call writes.delegates()", "call commits_by_ddl",
        "call commits_and_fails()", "/*! call commits() */"})
    void aRollbackDoesNotUndoWhatAProcedureHasCommitted(String call) {
        Method joined = key -> newTransaction.execute(status -> {
            String outcome = outcome(requests::atomic, key);
            status.setRollbackOnly();
            return outcome;
        });
        withAndWithoutSources(() -> assertThat(List.of(requests::atomic, requests::recordedAfterCommit, joined,
                requests::claimedInside)).extracting(method -> {
                    int before = ledgerRows();
                    Retry retry = afterException(method, () -> catchThrowable(sql(call)::run));
                    assertThat(ledgerRows()).isEqualTo(before + 1);
                    return retry;
                }).containsOnly(Retry.UNKNOWN));
    }

    @ParameterizedTest
    @CsvSource({"commits(), 2", "rolls_back_its_own(), 1", "could_commit(@amount), 3"})
    void aProcedureThatKeepsItsCallersWritesSucceeds(String call, int rows) {
        withAndWithoutSources(() -> transactionalMethods().forEach(method -> {
            int before = ledgerRows();
            String key = succeedAfter("insert into ledger values (1)", "call " + call);
            assertThat(List.of(outcome(method, key), outcome(method, key))).containsOnly("paid");
            assertThat(ledgerRows()).isEqualTo(before + rows);
        }));
    }

    @Test
    void aProcedureThatHasNotCommittedIsRolledBack() {
        withAndWithoutSources(() -> transactionalMethods().forEach(method -> assertThat(afterException(method,
                sql("call transfer(1)", "call could_commit(@amount)", "call rolls_back()"))).isEqualTo(Retry.RUNS)));
    }

    @Test
    void noSuccessIsStoredAfterAProcedureHasRolledItBack() {
        withAndWithoutSources(() -> transactionalMethods().forEach(this::assertRollbackIsNoticed));
    }

    @Test
    void aUserWhoMayOnlyCallProceduresLearnsWhatTheyDid() {
        Method method = requests::recordedAfterCommit;
        RecordingPool.withLogin("caller", "caller-secret", () -> {
            assertThat(afterException(method, sql("call commits()"))).isEqualTo(Retry.UNKNOWN);
            assertThat(afterException(method, sql("call transfer(1)"))).isEqualTo(Retry.RUNS);
            assertRollbackIsNoticed(method);
        });
    }

    /** The driver would send KILL QUERY, which after a failover hits another client. */
    @Test
    void neitherTheQuestionsNorAClaimHaveAQueryTimeout() {
        int before = RecordingPool.QUERY_TIMEOUTS.get();
        assertThat(RecordingPool.record(() -> afterRefusal(requests::claimedInside, sql("select balance(1)"))))
                .anyMatch(sql -> sql.contains("information_schema.routines"));
        assertThat(RecordingPool.QUERY_TIMEOUTS).hasValue(before);
    }

    @Test
    void druidsWallAllowsTheQuestions() throws SQLException {
        Method method = requests::recordedAfterCommit;
        ((RecordingPool) jdbc.getDataSource()).behindWall(() -> {
            learnAsAtStart();
            assertThat(afterException(method, sql("insert into journal values (1)"))).isEqualTo(Retry.UNKNOWN);
            assertRollbackIsNoticed(method);
            assertThat(afterException(method, sql("call could_commit(@amount)"))).isEqualTo(Retry.RUNS);
            assertThat(afterRefusal(method, sql("select balance(1)"))).isEqualTo(Retry.RUNS);
        });
    }

    @Test
    void theQuestionsLeaveTheResultsOfAProcedureAndTheSnapshotAlone() {
        assertThat(afterException(requests::recordedAfterCommit, () -> {
            assertThat(jdbc.execute("{call could_commit(?)}", (CallableStatement call) -> {
                call.setInt(1, 1);
                call.registerOutParameter(1, Types.INTEGER);
                call.execute();
                return call.getInt(1);
            }).intValue()).isEqualTo(7);
        })).isEqualTo(Retry.RUNS);
        assertThat(afterException(requests::recordedAfterCommit, () -> {
            jdbc.execute("call could_commit(@amount)");
            assertThat(jdbc.queryForObject("select row_count()", int.class)).isEqualTo(2);
            jdbc.execute("select 1");
            judge.update("update account set name = 'Cy' where id = 2");
            assertThat(jdbc.queryForObject("select name from account where id = 2", String.class)).isEqualTo("Cy");
        })).isEqualTo(Retry.RUNS);
    }

    @Test
    void aSignalWithAnyStateUndoesItsStatement() {
        assertThat(afterException(requests::plain, () -> assertThatThrownBy(sql("select own_state()")::run)))
                .isEqualTo(Retry.RUNS);
    }

    @Test
    void aRowThatTheDriverCountsIsAWriteEvenIfItIsUnchanged() {
        assertThat(List.of("insert into account (id) values (1) on duplicate key update id = id",
                "update account set cents = cents where id = 1"))
                .extracting(sql -> afterRefusal(requests::plain, sql(sql))).containsOnly(Retry.REPLAYED);
    }

    private void learnAsAtStart() {
        jdbc.execute((Connection connection) -> {
            LastingWrites.learn(connection);
            return null;
        });
    }

    private void assertRollbackIsNoticed(Method method) {
        int before = ledgerRows();
        String key = succeedAfter("insert into ledger values (1)", "call rolls_back()", "select pay(1)");
        assertThatThrownBy(() -> method.call(key)).hasStackTraceContaining("was rolled back");
        assertThat(ledgerRows()).isEqualTo(before);
        Requests.work = () -> "ran";
        assertThat(outcome(method, key)).isEqualTo("ran");
    }

    /** Returns a new key. */
    private String succeedAfter(String... statements) {
        Requests.work = () -> {
            sql(statements).run();
            return "paid";
        };
        return UUID.randomUUID().toString();
    }

    private List<Method> transactionalMethods() {
        return List.of(requests::atomic, requests::recordedAfterCommit, requests::claimedInside);
    }

    private static void withAndWithoutSources(Runnable check) {
        check.run();
        RecordingPool.withRewrite(sql -> sql.replace("SHOW CREATE", "SHOW NOTHING"), check);
    }

    /** MySQL's catalog shows these without their escapes, and cuts a definition off at a zero byte. */
    static List<String> expressionsWithEscapes() {
        return List.of("'Account doesn''t exist'", "'Couldn\\'t book'", "\"a 5\"\" disk\"", "'a''\\0'",
                "(select 1 as `a``b`)");
    }

    @ParameterizedTest
    @MethodSource("expressionsWithEscapes")
    void escapesDoNotHideTheWriteOfARoutine(String expression) {
        judge.execute("drop procedure if exists book");
        judge.execute("create procedure book() begin " + insertBetween(expression) + " end");
        assertWritesOnce("call book()");
        judge.execute("drop function if exists booked");
        judge.execute("create function booked() returns int deterministic begin " + insertBetween(expression)
                + " return 1; end");
        assertWritesOnce("select booked()");
    }

    @ParameterizedTest
    @MethodSource("expressionsWithEscapes")
    void escapesDoNotHideTheWriteOfATrigger(String expression) {
        judge.execute("drop table if exists booking");
        judge.execute("create table booking (id int primary key) select 1 as id");
        judge.execute("create trigger booking before insert on booking for each row begin " + insertBetween(expression)
                + " end");
        assertWritesOnce("insert ignore into booking values (1)");
        assertThat(afterException(requests::plain, sql("select * from booking"))).isEqualTo(Retry.RUNS);
    }

    @Test
    void aRoutineWithAnApostropheThatOnlyReadsFreesTheKey() {
        judge.execute("create function `it's ``é```(wanted decimal(9)) returns varchar(40) reads sql data "
                + "comment 'doesn''t insert' return concat('Can''t update ', balance(wanted))");
        assertThat(afterException(requests::plain, sql("select `it's ``é```(1)"))).isEqualTo(Retry.RUNS);
    }

    @Test
    void aTriggerWithAStringThatOnlyReadsFreesTheKey() {
        judge.execute("create table tag (name char(9) primary key) select 'new' as name");
        judge.execute("create trigger tag before insert on tag for each row set new.name = 'new'");
        assertThat(afterException(requests::plain, sql("insert ignore into tag values ('')"))).isEqualTo(Retry.RUNS);
    }

    private static String insertBetween(String expression) {
        return "do %1$s; insert into ledger values (1); do %1$s;".formatted(expression);
    }

    /** Sends a request twice that fails after its statement has committed. */
    private void assertWritesOnce(String statement) {
        int before = ledgerRows();
        String key = UUID.randomUUID().toString();
        Requests.work = () -> {
            jdbc.execute(statement);
            throw new IllegalStateException("refused");
        };
        assertThat(outcome(requests::plain, key)).isEqualTo("refused");
        assertThat(outcome(requests::plain, key)).isIn("refused", "outcome-unknown");
        assertThat(ledgerRows() - before).as("rows written by " + statement).isOne();
    }
}
