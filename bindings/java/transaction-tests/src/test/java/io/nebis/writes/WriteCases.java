// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jooq.autoconfigure.JooqAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** What counts as a write on every database, also on one that Nebis cannot ask. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class WriteCases {
    /** What the retry of a request gets. */
    enum Retry { RUNS, REPLAYED, UNKNOWN }

    interface Method {
        String call(String key) throws Exception;
    }

    @EnableAutoConfiguration(exclude = JooqAutoConfiguration.class)
    static class Application {
        @Bean
        RecordingPool dataSource(Environment environment) {
            RecordingPool pool = new RecordingPool();
            pool.setJdbcUrl(environment.getProperty("pool.url"));
            pool.setUsername(environment.getProperty("pool.user"));
            pool.setPassword(environment.getProperty("pool.password"));
            pool.setMaximumPoolSize(4);
            return pool;
        }
    }

    Requests requests;
    JdbcTemplate jdbc;
    /** Sees only what is committed, and is not watched. */
    JdbcTemplate judge;
    EntityManager entities;
    TransactionTemplate newTransaction;

    private final String schema;
    private final String url;
    private final String user;
    private Connection judgesConnection;
    private ConfigurableApplicationContext context;

    WriteCases(String schema, String url, String user) {
        this.schema = schema;
        this.url = url;
        this.user = user;
    }

    String nextIdQuery() {
        return "select nextval('ids')";
    }

    @BeforeAll
    void start() throws SQLException, IOException {
        judgesConnection = DriverManager.getConnection(url, "admin", "admin-secret");
        judge = new JdbcTemplate(new SingleConnectionDataSource(judgesConnection, true));
        String script = new ClassPathResource("writes/" + schema).getContentAsString(StandardCharsets.UTF_8);
        List.of(script.strip().split(";;")).forEach(judge::execute);
        context = new SpringApplicationBuilder(Application.class, Requests.class).bannerMode(Banner.Mode.OFF)
                .properties("logging.level.root=error", "spring.data.jpa.repositories.enabled=false",
                        "spring.jpa.hibernate.ddl-auto=none", "pool.url=" + url, "pool.user=" + user,
                        "pool.password=" + user + "-secret", "nebis.sql.read-only-functions=rate",
                        "nebis.idempotent.service=writes", "nebis.idempotent.record-expire-hours=24",
                        "nebis.idempotent.scope=public", "nebis.idempotent.table-name=writes_record",
                        "nebis.idempotent.datasources.primary.create-schema=true",
                        "nebis.idempotent.lock-expire-millis=60s", "nebis.idempotent.budget-millis=20s").run();
        requests = context.getBean(Requests.class);
        jdbc = context.getBean(JdbcTemplate.class);
        entities = SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
        newTransaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        newTransaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    }

    @AfterAll
    void stop() throws SQLException {
        if (context != null) {
            context.close();
        }
        judgesConnection.close();
    }

    @Test
    void aFailureAfterOrdinaryQueriesFreesTheKey() {
        Runnable queries = () -> newTransaction.executeWithoutResult(status -> {
            List.of("select count(a), max(a.cents), coalesce(sum(a.cents), 0), avg(a.cents) from Account a",
                    "select a from Account a where lower(a.name) like 'a%' and a.id in (1, 2) order by a.id limit 1",
                    "select a from Account a where exists (select 1 from Account b where b.id > a.id)",
                    "select cast(a.cents as string), row_number() over (order by a.id) from Account a",
                    "select concat(trim(a.name), 'x'), substring(a.name, 1, 2), length(a.name) from Account a",
                    "select year(current_date), local datetime, replace(a.name, 'a', 'b') from Account a",
                    "select b.id from (select a.id as id from Account a) b")
                    .forEach(query -> entities.createQuery(query, Object.class).getResultList());
            entities.find(Account.class, 1, LockModeType.PESSIMISTIC_WRITE);
            entities.createQuery("update Account set cents = cents - 1 where cents < 0").executeUpdate();
            jdbc.execute(nextIdQuery());
        });
        for (Method method : List.<Method>of(requests::plain, requests::atomic)) {
            assertThat(afterException(method, queries)).isEqualTo(Retry.RUNS);
        }
    }

    @Test
    void aBatchCountsOnlyIfItChangesARow() {
        String sql = "update account set cents = cents + 1 where id = ?";
        for (Method method : methods()) {
            assertThat(afterRefusal(method, () -> jdbc.batchUpdate(sql, List.of(new Object[] {7}, new Object[] {8}))))
                    .isEqualTo(Retry.RUNS);
            assertThat(afterRefusal(method, () -> jdbc.batchUpdate(sql, List.of(new Object[] {7}, new Object[] {1}))))
                    .isEqualTo(Retry.REPLAYED);
        }
    }

    @Test
    void aDoubtKeepsAValue() {
        for (Method method : List.<Method>of(requests::plain, requests::atomic)) {
            assertThat(afterRefusal(method, sql("select pay(id) from account"))).isEqualTo(Retry.REPLAYED);
        }
    }

    @Test
    void aDoubtMakesAnExceptionUnknownUnlessItIsRolledBack() {
        assertThat(afterException(requests::plain, sql("select pay(1)"))).isEqualTo(Retry.UNKNOWN);
        assertThat(afterException(requests::atomic, sql("select pay(1)"))).isEqualTo(Retry.RUNS);
        int before = ledgerRows();
        assertThat(retry(requests::atomic, () -> {
            jdbc.execute("select pay(1)");
            throw new IOException("a checked exception commits");
        })).isEqualTo(Retry.UNKNOWN);
        assertThat(ledgerRows()).isEqualTo(before + 1);
    }

    @Test
    void aFunctionCanBeDeclaredReadOnly() {
        assertThat(afterException(requests::plain, sql("select rate(1)"))).isEqualTo(Retry.RUNS);
        assertThat(afterException(requests::plain, sql("select rate(pay(1))"))).isEqualTo(Retry.UNKNOWN);
    }

    @Test
    void aLogRowCanBeDeclaredToBeNoEffect() {
        Runnable log = () -> newTransaction.executeWithoutResult(status -> {
            jdbc.update("insert into ledger values (1)");
            jdbc.execute("select pay(1)");
        });
        for (Method method : methods()) {
            int before = ledgerRows();
            assertThat(afterException(method, () -> IdempotentContext.current().withoutEffect(log)))
                    .isEqualTo(Retry.RUNS);
            assertThat(ledgerRows()).isEqualTo(before + 2);
            assertThat(afterException(method, log)).isEqualTo(Retry.REPLAYED);
        }
    }

    @Test
    void aWriteInTheMethodsOwnTransactionIsAlwaysAnEffect() {
        assertThat(afterRefusal(requests::atomic, () -> IdempotentContext.current()
                .withoutEffect(sql("insert into ledger values (1)")))).isEqualTo(Retry.REPLAYED);
    }

    @Test
    void aRequestWithAPlainWriteGetsNoFurtherRoundTrip() {
        List<String> own = List.of("select count(*) from account", "select pay(0)", "insert into ledger values (1)");
        Runnable work = () -> own.forEach(jdbc::execute);
        List<String> unprotected = RecordingPool.record(work);
        List<String> inTransaction = RecordingPool.record(() -> newTransaction.executeWithoutResult(on -> work.run()));
        for (String value : List.of("paid", "refused")) {
            Requests.work = () -> {
                work.run();
                return value;
            };
            assertThat(sentBy(requests::plain)).isEqualTo(unprotected);
            assertThat(sentBy(requests::recordedAfterCommit)).isEqualTo(inTransaction);
            sentBy(requests::atomic); // the first request learns whether the records are in this database
            assertThat(sentBy(requests::atomic)).filteredOn(sql -> !sql.contains("writes_record"))
                    .isEqualTo(inTransaction);
        }
    }

    @Test
    void aSuccessGetsNoFurtherRoundTrip() {
        Requests.work = () -> {
            jdbc.execute("select pay(0)");
            return "paid";
        };
        assertThat(sentBy(requests::plain)).containsExactly("connect", "select pay(0)");
        assertThat(sentBy(requests::recordedAfterCommit)).containsExactly("connect", "select pay(0)", "commit");
    }

    List<Method> methods() {
        return List.of(requests::plain, requests::atomic, requests::recordedAfterCommit);
    }

    Runnable sql(String... statements) {
        return () -> List.of(statements).forEach(jdbc::execute);
    }

    int ledgerRows() {
        return judge.queryForObject("select count(*) from ledger", int.class);
    }

    Retry afterRefusal(Method method, Runnable work) {
        return retry(method, () -> {
            work.run();
            return "refused";
        });
    }

    Retry afterException(Method method, Runnable work) {
        return retry(method, () -> {
            work.run();
            throw new IllegalStateException("refused");
        });
    }

    /** Sends a request that fails, and then its retry. */
    Retry retry(Method method, Callable<String> work) {
        String key = UUID.randomUUID().toString();
        Requests.work = work;
        String first = outcome(method, key);
        assertThat(first).isIn("refused", "a checked exception commits");
        Requests.work = () -> "ran";
        String second = outcome(method, key);
        assertThat(second).isIn("ran", first, "outcome-unknown");
        return "ran".equals(second) ? Retry.RUNS : second.equals(first) ? Retry.REPLAYED : Retry.UNKNOWN;
    }

    private List<String> sentBy(Method method) {
        return RecordingPool.record(() ->
                assertThat(catchThrowable(() -> method.call(UUID.randomUUID().toString()))).isNull());
    }

    static String outcome(Method method, String key) {
        try {
            return method.call(key);
        } catch (Exception failure) {
            boolean unknown = failure instanceof IdempotentException own && "outcome-unknown".equals(own.getProblem());
            return unknown ? "outcome-unknown" : failure.getMessage();
        }
    }
}
