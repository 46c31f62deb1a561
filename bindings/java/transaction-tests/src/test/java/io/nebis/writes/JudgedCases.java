// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.mapping.StatementType;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.ExecutorType;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.defaults.DefaultSqlSessionFactory;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.PreparedStatementCallback;

/**
 * Generates requests, and compares the tables before and after each. A request that has changed them must not run
 * again. One that has not must run again, unless its statements could have written and the server cannot tell.
 */
abstract class JudgedCases extends WriteCases {
    private static final long SEED = Long.getLong("nebis.test.seed", 1);
    private static final int GENERATED = Integer.getInteger("nebis.test.requests", 100);

    /** {@code mayStayDoubtful} marks one that runs code which writes only sometimes. */
    record Sample(String name, boolean mayStayDoubtful, Runnable work) { }

    interface Mapper {
        @Select("<script>select <if test='amount != null'>pay\n  (#{amount})</if> from account</script>")
        List<Integer> pay(Integer amount);

        @Select("select balance(#{id})")
        int balance(int id);

        @Update("{call transfer(#{amount})}")
        @Options(statementType = StatementType.CALLABLE)
        void transfer(int amount);

        @Update("update account set cents = cents + 1 where id = #{id}")
        void raise(int id);
    }

    private final String quote;

    /** {@code quote} stands around a name. */
    JudgedCases(String schema, String url, String user, String quote) {
        super(schema, url, user);
        this.quote = quote;
    }

    /** Returns statements that only this server has. Each certainly writes, or certainly does not. */
    abstract List<String> ownStatements();

    /** Returns comments and strings of this server, which may stand before an expression in a select list. */
    abstract List<String> ownNoise();

    boolean hasReturning() {
        return true;
    }

    @Test
    void theTablesJudgeEachKindOfStatement() {
        Random random = new Random(SEED);
        List<String> statements = new ArrayList<>(ownStatements());
        statements.addAll(List.of("select * from paying", "select cents from nested", "select * from balances",
                "select * from account for update", "call transfer(1)", "call report(1)", "select balance(1)",
                "update audited set cents = cents + 1 where id = 1", "update audited set cents = 1 where id = 9",
                "update account set cents = 1 where id = 9", "update account set cents = 1 where pay(id) < 0",
                "delete from account where id = 9 returning id", "insert into ledger values (1) returning entry",
                "insert into ledger select id from account where id = 9 returning entry"));
        if (!hasReturning()) {
            statements.replaceAll(sql -> sql.replaceFirst(" returning \\w+$", ""));
        }
        for (String sql : statements) {
            for (Method method : methods()) {
                judge(method, false, List.of(sample(sql, false, random)));
            }
            judge(requests::plain, true, List.of(sample(sql, false, random)));
        }
    }

    @Test
    void theTablesJudgeGeneratedRequests() {
        Random random = new Random(SEED);
        for (int i = 0; i < GENERATED; i++) {
            List<Sample> samples = random.ints(1 + random.nextInt(2)).mapToObj(unused -> generate(random)).toList();
            judge(pick(random, methods()), random.nextInt(3) == 0, samples);
        }
    }

    @Test
    void theTablesJudgeWhatLibrariesRender() {
        for (int number : List.of(0, 1)) {
            for (Sample sample : rendered(number)) {
                judge(requests::plain, false, List.of(sample));
                judge(requests::atomic, false, List.of(sample));
            }
        }
    }

    @Test
    void aFunctionThatTheServerRefusesHasWrittenNothing() {
        assertThat(afterException(requests::plain, () ->
                assertThat(catchThrowable(sql("select refuse(1)")::run)).hasMessageContaining("too low")))
                .isEqualTo(Retry.RUNS);
    }

    @Test
    void aQuestionThatFailsLeavesTheDoubtAndTheTransaction() {
        RecordingPool.withBrokenCatalog(() -> {
            int before = ledgerRows();
            for (Method method : methods()) {
                assertThat(afterRefusal(method, sql("select pay(1)"))).isEqualTo(Retry.REPLAYED);
                assertThat(afterRefusal(method, sql("select balance(1)"))).isEqualTo(Retry.REPLAYED);
                assertThat(afterRefusal(method, sql("select count(*) from account"))).isEqualTo(Retry.RUNS);
            }
            assertThat(ledgerRows()).isEqualTo(before + methods().size());
        });
    }

    @Test
    void aConnectionThatIsKeptBetweenTransactionsIsAskedAndLeftWithoutOne() throws SQLException {
        try (Connection kept = jdbc.getDataSource().getConnection()) {
            kept.setAutoCommit(false);
            List<String> sent = RecordingPool.record(() -> assertThat(retry(requests::plain, () -> {
                try (Statement query = kept.createStatement()) {
                    query.execute("select balance(1)");
                }
                kept.commit();
                return "refused";
            })).isEqualTo(Retry.RUNS));
            assertThat(sent).doesNotContain("connect").endsWith("rollback");
        }
    }

    @Test
    void aHiddenWriteFollowsTheCallersTransaction() {
        for (boolean commits : List.of(true, false)) {
            String key = "joined " + commits;
            Requests.work = () -> {
                jdbc.execute("select * from paying");
                return "refused";
            };
            newTransaction.executeWithoutResult(status -> {
                assertThat(catchThrowable(() -> requests.plain(key))).isNull();
                if (!commits) {
                    status.setRollbackOnly();
                }
            });
            Requests.work = () -> "ran";
            assertThat(outcome(requests::plain, key)).isEqualTo(commits ? "refused" : "ran");
        }
    }

    private void judge(Method method, boolean throwing, List<Sample> samples) {
        Runnable work = () -> samples.forEach(sample -> sample.work().run());
        String before = tables();
        Retry retry = throwing ? afterException(method, work) : afterRefusal(method, work);
        var verdict = assertThat(retry).as("seed %d: %s", SEED, samples.stream().map(Sample::name).toList());
        if (!tables().equals(before)) {
            verdict.isIn(Retry.REPLAYED, throwing ? Retry.UNKNOWN : Retry.REPLAYED);
        } else if (samples.stream().anyMatch(Sample::mayStayDoubtful)) {
            verdict.isIn(Retry.RUNS, throwing ? Retry.UNKNOWN : Retry.REPLAYED);
        } else {
            verdict.isEqualTo(Retry.RUNS);
        }
    }

    private String tables() {
        return judge.queryForList("select (select count(*) from ledger) a, (select sum(cents) from account) b, "
                + "(select sum(cents) from audited) c, (select count(*) from account) d").toString();
    }

    private Sample generate(Random random) {
        String function = pick(random, List.of("pay", "quoted", "Pay Now", "balance", "balance", "abs"));
        int argument = random.nextInt(2);
        List<UnaryOperator<String>> spellings = List.of(name -> quote + name + quote,
                name -> quote + "writes" + quote + " . " + quote + name + quote, String::toUpperCase,
                name -> "writes." + name, name -> name);
        String name = "abs".equals(function) ? function
                : pick(random, function.contains(" ") ? spellings.subList(0, 2) : spellings).apply(function);
        String call = name + pick(random, List.of("", " ", "\n", "/* ' */", " -- (\n")) + "(" + argument + ")";
        List<String> noise = new ArrayList<>(ownNoise());
        noise.addAll(List.of("", "'pay(1); delete from ledger', ", "/* insert into */ ", "-- it's\n", "'it''s --', "));
        String sql = pick(random, List.of("select %s%s", "SELECT %s%s FROM account", "(select %scoalesce(%s, 0))",
                "select %s1 from account where id = 1 and %s >= 0 for update", "select * from (select %s%s as x) d",
                "with c as (select %s%s as x) select x from c", "select 0, 0 union select %2$s, 1",
                "update account set cents = 1 where (select %2$s) < 0")).formatted(pick(random, noise), call);
        return sample(sql, !List.of("balance", "abs").contains(function), random);
    }

    /** Sends the statement in one of the ways that JDBC has. */
    private Sample sample(String sql, boolean mayStayDoubtful, Random random) {
        List<Runnable> ways = new ArrayList<>(List.of(() -> jdbc.execute(sql),
                () -> jdbc.execute(sql, (PreparedStatementCallback<Boolean>) PreparedStatement::execute)));
        if (sql.contains("returning") || sql.startsWith("select")) {
            ways.add(() -> jdbc.queryForList(sql));
        } else if (sql.matches("(update|insert|delete) [^;]*")) {
            ways.add(() -> jdbc.update(sql));
            ways.add(() -> jdbc.batchUpdate(sql, "delete from account where id = 9"));
        }
        int way = random.nextInt(ways.size());
        return new Sample(sql + " (way " + way + ")", mayStayDoubtful, ways.get(way));
    }

    /** With the number 0, nothing is written. */
    private List<Sample> rendered(int number) {
        Table<?> account = DSL.table(DSL.name("writes", "account"));
        Field<Integer> id = DSL.field(DSL.name("id"), Integer.class);
        Field<Integer> cents = DSL.field(DSL.name("cents"), Integer.class);
        Field<Integer> pay = DSL.function(DSL.name("writes", "pay"), Integer.class, DSL.val(number));
        Field<Integer> balance = DSL.function(DSL.name("writes", "balance"), Integer.class, DSL.val(number));
        return List.of(
                jooq("function", true, sql -> sql.select(pay).fetch()),
                jooq("function for each row", true, sql -> sql.select(pay).from(account).forUpdate().fetch()),
                jooq("reads", false, sql -> sql.select(balance, DSL.rowNumber().over().orderBy(id), DSL.nvl(cents, 0))
                        .from(account).where(id.in(1, 2)).andExists(DSL.selectOne()).limit(1).fetch()),
                jooq("returning", false, sql -> sql.insertInto(DSL.table(DSL.name("ledger")))
                        .select(DSL.select(id).from(account).where(id.eq(number)))
                        .returningResult(DSL.field(DSL.name("entry"))).fetch()),
                jooq("batch", false, sql -> sql.batch(
                        sql.update(account).set(cents, cents.plus(1)).where(id.eq(number)),
                        sql.deleteFrom(account).where(id.eq(9))).execute()),
                hibernate("function", true, "select function('pay', " + number + ") from Account a"),
                hibernate("reads", false, "select function('balance', a.id), upper(a.name) from Account a"),
                new Sample("Hibernate: entity", false, () -> newTransaction.executeWithoutResult(status ->
                        entities.find(Account.class, 1).cents += number)),
                mybatis("function", true, ExecutorType.SIMPLE, mapper -> mapper.pay(number)),
                mybatis("reads", false, ExecutorType.REUSE, mapper -> mapper.balance(number)),
                mybatis("procedure", true, ExecutorType.SIMPLE, mapper -> mapper.transfer(number)),
                mybatis("batch", false, ExecutorType.BATCH, mapper -> List.of(9, number).forEach(mapper::raise)));
    }

    private Sample jooq(String name, boolean mayStayDoubtful, Consumer<DSLContext> work) {
        return onConnection("jOOQ: " + name, mayStayDoubtful, connection -> work.accept(DSL.using(connection)));
    }

    private Sample hibernate(String name, boolean mayStayDoubtful, String query) {
        return new Sample("Hibernate: " + name, mayStayDoubtful,
                () -> entities.createQuery(query, Object.class).getResultList());
    }

    private Sample mybatis(String name, boolean mayStayDoubtful, ExecutorType executor, Consumer<Mapper> work) {
        Configuration configuration =
                new Configuration(new Environment("test", new JdbcTransactionFactory(), jdbc.getDataSource()));
        configuration.addMapper(Mapper.class);
        return onConnection("MyBatis: " + name, mayStayDoubtful, connection -> {
            // Closing the session would end the transaction, which belongs to Spring.
            SqlSession session = new DefaultSqlSessionFactory(configuration).openSession(executor, connection);
            work.accept(session.getMapper(Mapper.class));
            session.flushStatements();
        });
    }

    private Sample onConnection(String name, boolean mayStayDoubtful, Consumer<Connection> work) {
        return new Sample(name, mayStayDoubtful, () -> jdbc.execute((Connection connection) -> {
            work.accept(connection);
            return null;
        }));
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
