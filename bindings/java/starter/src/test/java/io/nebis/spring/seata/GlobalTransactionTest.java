// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import io.nebis.spring.core.IdempotentConfiguration;
import io.nebis.spring.jdbc.LocalTransactionConfiguration;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.rm.datasource.DataSourceProxy;
import org.apache.seata.spring.annotation.GlobalTransactionScanner;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.apache.seata.spring.annotation.datasource.SeataAutoDataSourceProxyCreator;
import org.apache.seata.tm.api.GlobalTransaction;
import org.apache.seata.tm.api.GlobalTransactionContext;
import org.apache.seata.tm.api.transaction.Propagation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** Seata's server and AT client on PostgreSQL. The scene "seata" of examples/spring has the crashes, on MariaDB. */
@Tag("seata")
@ExtendWith(OutputCaptureExtension.class)
class GlobalTransactionTest extends DeclaredMethodCases {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Runnable NOTHING = () -> { };
    private static final List<Object> EVENTS = new CopyOnWriteArrayList<>();
    private static final String URL = "jdbc:postgresql://" + System.getenv("NEBIS_TEST_POSTGRES") + "/postgres";
    private static final DataSource DATABASE = new DriverManagerDataSource(URL, "app", "app-secret");
    static final JdbcTemplate PLAIN = new JdbcTemplate(DATABASE);
    private static ConfigurableApplicationContext context;
    private static Orders orders;

    /** Runs after a method's effect. It is not an argument, because arguments are part of the request hash. */
    private static volatile Runnable afterEffect = NOTHING;

    static class Orders {
        private final JdbcTemplate jdbc;

        Orders(DataSource dataSource) {
            jdbc = new JdbcTemplate(dataSource);
        }

        @GlobalTransactional(timeoutMills = 600_000)
        @Idempotent(bizType = "place", keyExpression = "#name")
        public String place(String name) {
            return insert(name);
        }

        @GlobalTransactional(timeoutMills = 600_000)
        @Idempotent(bizType = "placeLocally", keyExpression = "#name")
        @Transactional
        public String placeLocally(String name) {
            return insert(name);
        }

        @GlobalTransactional(timeoutMills = 600_000, noRollbackFor = IOException.class)
        @Idempotent(bizType = "placeAndThrow", keyExpression = "#name")
        public void placeAndThrow(String name) throws IOException {
            throw new IOException(insert(name));
        }

        @GlobalTransactional(timeoutMills = 600_000, propagation = Propagation.REQUIRES_NEW)
        @Idempotent(bizType = "placeApart", keyExpression = "#name")
        public String placeApart(String name) {
            return insert(name);
        }

        @GlobalTransactional(timeoutMills = 600_000)
        @Idempotent(bizType = "off", keyExpression = "#name", settings = "enforcement=off")
        public String off(String name) {
            return insert(name);
        }

        @Idempotent(bizType = "atomic", keyExpression = "#name", mode = "atomic")
        @Transactional
        public String atomic(String name) {
            return insert(name);
        }

        @Idempotent(bizType = "plain", keyExpression = "#name")
        public String plain(String name) {
            return insert(name);
        }

        @Idempotent(bizType = "notice", keyExpression = "#name", mode = "execute")
        public String notice(String name) {
            return name;
        }

        private String insert(String name) {
            String xid = RootContext.getXID();
            jdbc.update("INSERT INTO seata_orders (id, name) VALUES (?, ?)", xid + name, name);
            afterEffect.run();
            return xid;
        }
    }

    static class Atomically {
        @GlobalTransactional
        @Idempotent(bizType = "atomically", keyExpression = "#name", mode = "atomic")
        @Transactional
        public String place(String name) {
            return name;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    @Import({Orders.class, Shop.class, Shop.Service.class})
    @ImportAutoConfiguration({AopAutoConfiguration.class, NebisEngineAutoConfiguration.class,
        IdempotentConfiguration.class, SeataConfiguration.class, LocalTransactionConfiguration.class})
    static class Application {
        @Bean
        static GlobalTransactionScanner scanner() {
            return new GlobalTransactionScanner("test", "default_tx_group");
        }

        @Bean
        static SeataAutoDataSourceProxyCreator automaticProxies() {
            return new SeataAutoDataSourceProxyCreator(false, new String[] {DelegatingDataSource.class.getName()},
                    "AT");
        }

        @Bean
        DataSource unproxied() {
            return new DelegatingDataSource(DATABASE);
        }

        @Bean
        JdbcTemplate proxyAroundTheWatch(@Qualifier("unproxied") DataSource unproxied) {
            return new JdbcTemplate(new DataSourceProxy(unproxied));
        }

        @Bean
        @DependsOn("proxyAroundTheWatch")
        DataSource pool() {
            return DATABASE;
        }

        /** Seata keeps the last proxy of a database as its resource. This one wraps the automatic proxy. */
        @Bean
        @Primary
        DataSource dataSource(@Qualifier("pool") DataSource pool) {
            return new DataSourceProxy(pool);
        }

        @Bean
        DataSourceTransactionManager transactionManager(DataSource dataSource) {
            return new DataSourceTransactionManager(dataSource);
        }
    }

    GlobalTransactionTest() {
        super(context);
    }

    @BeforeAll
    static void start() {
        System.setProperty("config.type", "file");
        System.setProperty("config.file.name", "file.conf");
        System.setProperty("registry.type", "file");
        System.setProperty("service.vgroupMapping.default_tx_group", "default");
        System.setProperty("service.default.grouplist", System.getenv("NEBIS_TEST_SEATA"));
        PLAIN.execute("""
                CREATE TABLE seata_orders (id VARCHAR(128) PRIMARY KEY, name VARCHAR(64));
                CREATE TABLE nebis_witness (xid VARCHAR(128) PRIMARY KEY);
                CREATE TABLE undo_log (id SERIAL, branch_id BIGINT, xid VARCHAR(128), context VARCHAR(128),
                    rollback_info BYTEA, log_status INT, log_created TIMESTAMP, log_modified TIMESTAMP,
                    UNIQUE (xid, branch_id))""");
        context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
                .listeners(event -> {
                    if (event instanceof PayloadApplicationEvent<?> published) {
                        EVENTS.add(published.getPayload());
                    }
                })
                .properties("spring.datasource.url=" + URL, "nebis.idempotent.mode=execute",
                        "nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none",
                        "nebis.connections=application",  // the records must stay out of the proxy's branches
                        "spring.datasource.username=app", "spring.datasource.password=app-secret",
                        "nebis.idempotent.lock.driver=none", "nebis.idempotent.record-expire-hours=24",
                        "nebis.idempotent.datasources.primary.create-schema=true", "nebis.seata.witness-delay=0",
                        "nebis.idempotent.retryable-exceptions=java.util.ConcurrentModificationException",
                        "nebis.idempotent.scope=public", "logging.level.org.apache.seata=warn")
                .run();
        orders = context.getBean(Orders.class);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @AfterEach
    void reset() {
        afterEffect = NOTHING;
        RootContext.unbind();
        EVENTS.clear();
    }

    @Test
    void replaysOnlyAfterTheCommitAndThenDeletesTheWitness() {
        afterEffect = () -> {
            assertThat(witnesses(RootContext.getXID())).isOne();
            assertThat(EVENTS).singleElement().isInstanceOf(IdempotentBeforeTransaction.class);
            assertThatThrownBy(() -> elsewhere(() -> orders.place("own")))
                    .hasCauseInstanceOf(RepeatSubmitException.class);
        };
        String xid = orders.place("own");
        assertThat(orders.place("own")).isEqualTo(xid);
        assertThat(rows("own")).isOne();
        assertThat(EVENTS).hasSize(2).last().isInstanceOfSatisfying(IdempotentCommit.class,
                commit -> assertThat(commit.xid()).isEqualTo(xid));
        await().atMost(PATIENCE).until(() -> witnesses(xid) == 0);
    }

    /** A cancelled statement would have the state 57014. */
    @Test
    void aQuestionThatHangsEndsWithItsConnection() throws SQLException {
        try (Connection blocker = DATABASE.getConnection()) {
            blocker.setAutoCommit(false);
            blocker.createStatement().execute("LOCK TABLE undo_log");
            assertThatThrownBy(() -> new WitnessTables().hasUndoLog("xid")).isInstanceOfSatisfying(SQLException.class,
                    failure -> assertThat(failure.getSQLState()).startsWith("08"));
        }
    }

    @Test
    void aRollbackLetsTheRequestRunAgain() {
        RuntimeException failure = failAfterEffect();
        assertThatThrownBy(() -> orders.place("failed")).isSameAs(failure);
        assertThat(rows("failed")).isZero();
        assertThat(EVENTS).last().isInstanceOfSatisfying(IdempotentRollback.class,
                rollback -> assertThat(rollback.cause()).isSameAs(failure));
        afterEffect = NOTHING;
        orders.place("failed");
        assertThat(rows("failed")).isOne();
    }

    @Test
    void aFailedRollbackHoldsTheKeyAlthoughNoUndoLogOfThisServiceShowsIt() {
        List<String> xids = new CopyOnWriteArrayList<>();
        afterEffect = () -> {
            xids.add(RootContext.getXID());
            // Seata does not undo a row that another writer has changed.
            PLAIN.update("UPDATE seata_orders SET name = 'changed' WHERE name = 'dirty'");
            throw new IllegalStateException("out of stock");
        };
        assertThatThrownBy(() -> orders.place("dirty")).isInstanceOf(RuntimeException.class);
        // This is what remains if the row is another service's, and this one's branches have been undone.
        PLAIN.update("DELETE FROM undo_log WHERE xid = ?", xids.get(0));
        PLAIN.update("DELETE FROM nebis_witness WHERE xid LIKE ? AND xid NOT LIKE '%|held'", xids.get(0) + "|%");
        assertThat(witnesses(xids.get(0))).isOne();
        afterEffect = NOTHING;
        assertThatThrownBy(() -> orders.place("dirty")).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
        assertThat(rows("changed") + rows("dirty")).isOne();
    }

    @Test
    void aTransactionThatEndedBehindTheMethodsBackIsNoSuccess() {
        afterEffect = () -> {
            try {
                GlobalTransactionContext.reload(RootContext.getXID()).rollback();
            } catch (TransactionException e) {
                throw new IllegalStateException(e);
            }
        };
        assertThatThrownBy(() -> orders.place("undone")).isInstanceOf(IdempotentException.class);
        assertThat(rows("undone")).isZero();
        afterEffect = NOTHING;
        eventually(() -> orders.place("undone"));
        assertThat(rows("undone")).isOne();
    }

    @Test
    void aSilentLocalRollbackReturnsTheValueAndIsNotReplayed() {
        afterEffect = () -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        String first = orders.placeLocally("silent");
        assertThat(rows("silent")).isZero();
        afterEffect = NOTHING;
        assertThat(orders.placeLocally("silent")).isNotEqualTo(first);
        assertThat(rows("silent")).isOne();
    }

    @Test
    void anExceptionThatCommitsIsReplayed() {
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> orders.placeAndThrow("kept")).isInstanceOf(IOException.class);
        }
        assertThat(rows("kept")).isOne();
    }

    @Test
    void aJoinedMethodIsReplayedToOthersOnlyAfterTheCallersCommit() throws TransactionException {
        GlobalTransaction caller = begin();
        String xid = new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                .execute(status -> orders.placeLocally("joined"));
        assertThat(orders.placeLocally("joined")).isEqualTo(xid);
        assertThatThrownBy(() -> elsewhere(() -> orders.placeLocally("joined")))
                .hasCauseInstanceOf(RepeatSubmitException.class);
        assertThat(witnesses(xid)).isEqualTo(2);
        caller.commit();
        assertThat(eventually(() -> orders.placeLocally("joined"))).isEqualTo(xid);
        assertThat(rows("joined")).isOne();
        await().atMost(PATIENCE).until(() -> witnesses(xid) == 0);
    }

    @Test
    void aJoinedMethodRunsAgainAfterTheCallersRollback() throws TransactionException {
        GlobalTransaction caller = begin();
        String xid = orders.place("again");
        caller.rollback();
        assertThat(eventually(() -> orders.place("again"))).isNotEqualTo(xid);
        assertThat(rows("again")).isOne();
    }

    @Test
    void aJoinedMethodThatFailedStaysUnknownIfTheCallerCommits() throws TransactionException {
        GlobalTransaction caller = begin();
        RuntimeException failure = failAfterEffect();
        assertThatThrownBy(() -> orders.place("partial")).isSameAs(failure);
        caller.commit();
        afterEffect = NOTHING;
        await().atMost(PATIENCE).untilAsserted(() -> assertThatThrownBy(() -> orders.place("partial"))
                .isInstanceOfSatisfying(IdempotentException.class,
                        refusal -> assertThat(refusal.getProblem()).isEqualTo("outcome-unknown")));
        assertThat(rows("partial")).isOne();
    }

    @Test
    void aNewTransactionDoesNotFollowTheCallers() throws TransactionException {
        GlobalTransaction caller = begin();
        String xid = orders.placeApart("apart");
        assertThat(xid).isNotEqualTo(caller.getXid());
        caller.rollback();
        assertThat(orders.placeApart("apart")).isEqualTo(xid);
        assertThat(rows("apart")).isOne();
    }

    @Test
    void aMethodWithoutEnforcementRunsEachTimeAndLeavesNoWitness() throws TransactionException {
        assertThat(witnesses(orders.off("off"))).isZero();
        GlobalTransaction caller = begin();
        assertThat(witnesses(orders.off("off"))).isZero();
        caller.commit();
        assertThat(rows("off")).isEqualTo(2);
    }

    @Test
    void modesThatWouldReplayBeforeTheDecisionAreRefusedUnlessChosen() throws TransactionException {
        GlobalTransaction caller = begin();
        assertThatThrownBy(() -> orders.atomic("early")).hasMessageContainingAll("atomic", "Add @GlobalTransactional");
        assertThatThrownBy(() -> orders.plain("early")).hasMessageContainingAll("execute", "Add @GlobalTransactional");
        assertThat(orders.notice("early")).isEqualTo("early");
        caller.rollback();
        orders.atomic("early");
        assertThat(rows("early")).isOne();
    }

    @Test
    void aBeanWithAtomicAndGlobalTransactionalIsRefused() {
        // A bean that is created after start-up is checked at its first call.
        Atomically bean = context.getAutowireCapableBeanFactory().createBean(Atomically.class);
        assertThatThrownBy(() -> bean.place("refused"))
                .hasStackTraceContaining("mode atomic cannot be used with @GlobalTransactional");
    }

    @Test
    void aMissingWitnessTableIsNamedWithItsDefinition() {
        PLAIN.execute("ALTER TABLE nebis_witness RENAME TO hidden");
        try {
            assertThatThrownBy(new WitnessTables()::choose).hasMessageContaining("CREATE TABLE nebis_witness");
            assertThatThrownBy(() -> orders.place("no table")).cause().hasMessageContaining("nebis_witness");
            assertThat(rows("no table")).isZero();
        } finally {
            PLAIN.execute("ALTER TABLE hidden RENAME TO nebis_witness");
        }
        orders.place("no table");
        assertThat(rows("no table")).isOne();
    }

    static GlobalTransaction begin() throws TransactionException {
        GlobalTransaction transaction = GlobalTransactionContext.createNew();
        transaction.begin(600_000, "caller");
        return transaction;
    }

    private static RuntimeException failAfterEffect() {
        RuntimeException failure = new IllegalStateException("out of stock");
        afterEffect = () -> {
            throw failure;
        };
        return failure;
    }

    private static String elsewhere(Supplier<String> call) {
        return CompletableFuture.supplyAsync(call, task -> new Thread(task).start()).join();
    }

    static String eventually(Callable<String> call) {
        return await().atMost(PATIENCE).ignoreException(RepeatSubmitException.class).until(call, xid -> true);
    }

    static int rows(String name) {
        return PLAIN.queryForObject("SELECT count(*) FROM seata_orders WHERE name = ?", Integer.class, name);
    }

    private static int witnesses(String xid) {
        return PLAIN.queryForObject("SELECT count(*) FROM nebis_witness WHERE xid LIKE ?", Integer.class, xid + "|%");
    }
}
