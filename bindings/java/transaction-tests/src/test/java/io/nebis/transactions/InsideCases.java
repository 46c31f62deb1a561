// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static io.nebis.transactions.Fixture.assertProblem;
import static io.nebis.transactions.Fixture.inside;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.transactions.Fixture.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.text.ParseException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.boot.Banner;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** {@code claim: inside} on two instances, beside a third with {@code claim: before}. They share no lock service. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class InsideCases {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    ConfigurableApplicationContext context;
    Transfers transfers;
    Transfers second;
    /** Sees only what is committed. */
    JdbcTemplate jdbc;
    /** Joins the first instance's transactions. */
    JdbcTemplate joined;
    String key;

    private final String url;
    private final boolean jpa;
    private final List<String> connections;
    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private FaultyDataSource dataSource;

    /** {@code connections} has the value of {@code nebis.connections} for each instance. */
    InsideCases(String url, boolean jpa, String... connections) {
        this.url = url;
        this.jpa = jpa;
        this.connections = List.of(connections);
    }

    /** Ends the connection of the current transaction from another one. */
    abstract void killConnection();

    SpringApplicationBuilder application(boolean withJpa, String... settings) {
        SpringApplicationBuilder builder = new SpringApplicationBuilder(Application.class).bannerMode(Banner.Mode.OFF)
                .properties("logging.level.root=warn", "url=" + url, "spring.data.jpa.repositories.enabled=false",
                        "spring.autoconfigure.exclude="
                                + (withJpa ? "" : HibernateJpaAutoConfiguration.class.getName()));
        List<String> all = new ArrayList<>(List.of("table-name=inside_record", "datasources.primary.create-schema=true",
                "effects=database", "failure-expression=none", "record-expire-hours=24",
                "local-cache-millis=0", "lock-expire-millis=60s", "budget-millis=20s",
                "wait-millis=60s", "scope=public", "limits.start-timeout-millis=60s"));
        // Waiting duplicates poll with a deadline of one second, which a busy machine can miss.
        all.add("breaker.failures=1000");
        all.addAll(List.of(settings));
        all.forEach(setting -> builder.properties("nebis.idempotent." + setting));
        return builder;
    }

    @BeforeAll
    void start() throws SQLException {
        for (String claim : List.of("inside", "inside", "before")) {
            boolean withJpa = jpa && instances.isEmpty();
            instances.add(application(withJpa, "claim=" + claim)
                    .properties("nebis.connections=" + connections.get(instances.size()))
                    .sources(Transfers.class, withJpa ? Invoices.class : Transfers.class).run());
        }
        context = instances.get(0);
        transfers = context.getBean(Transfers.class);
        second = instances.get(1).getBean(Transfers.class);
        dataSource = poolOf(context);
        joined = context.getBean(JdbcTemplate.class);
        jdbc = new JdbcTemplate(poolOf(instances.get(2)).getTargetDataSource());
        jdbc.execute("CREATE TABLE IF NOT EXISTS tx_payments (payment_key VARCHAR(64) NOT NULL)");
    }

    @AfterAll
    void stop() {
        threads.shutdownNow();
        instances.forEach(ConfigurableApplicationContext::close);
    }

    @BeforeEach
    void reset() {
        key = UUID.randomUUID().toString();
        Transfers.RUNS.set(0);
        Transfers.NEXT_STEP.set(null);
        Transfers.NEXT_ADVICE.set(null);
        jdbc.update("DELETE FROM inside_record");
    }

    @Test
    void claimEffectAndResultAreOneCommit() throws Exception {
        List<Long> tokens = new ArrayList<>();
        Transfers.NEXT_STEP.set(() -> {
            dataSource.onNextCommit(connection -> {
                assertStored(0);
                connection.commit();
                assertStored(1, Status.SUCCESS);
                tokens.add(number("version"));
            });
            return tokens.add(IdempotentContext.current().attempt().fencingToken());
        });
        send();
        assertThat(tokens).containsExactly(number("version"), number("version"));
    }

    @Test
    void aRepeatPassesTheAdviceAndDoesNotRun() throws Exception {
        String receipt = send();
        for (ConfigurableApplicationContext instance : instances) {
            Transfers.NEXT_ADVICE.set(call -> "masked " + call.proceed());
            assertThat(instance.getBean(Transfers.class).send(key, 1)).isEqualTo("masked " + receipt);
            assertProblem("mismatch", () -> instance.getBean(Transfers.class).send(key, 2));
        }
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void concurrentDuplicatesRunOnceAcrossInstances() throws Exception {
        int keys = 30;
        int copies = 6;
        List<Future<String>> receipts = new ArrayList<>();
        for (int i = 0; i < keys * copies; i++) {
            Transfers instance = instances.get(i % instances.size()).getBean(Transfers.class);
            String shared = key + i / copies;
            receipts.add(threads.submit(() -> whenAvailable(() -> instance.send(shared, 1))));
        }
        for (int i = 0; i < receipts.size(); i++) {
            assertThat(receipts.get(i).get()).isEqualTo(receipts.get(i - i % copies).get());
        }
        assertThat(Transfers.RUNS).hasValue(keys);
        assertThat(rows()).isEqualTo(keys);
    }

    @Test
    void anOpenClaimStopsItsDuplicateAndNoOtherKey() {
        inside(transaction(), status -> {
            whenAvailable(() -> transfers.sendWithoutWaiting(key + "b"));
            assertProblem("in-progress", () -> elsewhere(() -> second.sendWithoutWaiting(key + "b")));
            elsewhere(() -> second.sendWithoutWaiting(key + "a"));
            elsewhere(() -> second.sendWithoutWaiting(key + "c"));
        });
        assertThat(Transfers.RUNS).hasValue(3);
        assertThat(rows()).isEqualTo(3);
    }

    @Test
    void aTakeOverStopsNoOtherKey() throws Exception {
        transfers.send(key + "b", 1);
        jdbc.update("UPDATE inside_record SET status = 2");
        Transfers.NEXT_STEP.set(() -> elsewhere(() -> second.send(key + "a", 1)));
        transfers.send(key + "b", 1);
        assertThat(rows()).isEqualTo(3);
    }

    @Test
    void theLoserOfARaceGetsTheWinnersResponse() throws Exception {
        List<String> won = loseNextRace();
        assertThat(transfers.sendInSnapshot(key)).isEqualTo(won.get(0));
        assertThat(Transfers.RUNS).hasValue(1);
    }

    @Test
    void aWaitingLoserHoldsNoLockThatTheWinnerNeeds() throws Exception {
        String waiting = "nebis_record_conflicts_total{operation=\"send\",state=\"processing\"}";
        Callable<List<String>> conflicts = () -> context.getBean(NativeEngine.class).metrics().lines()
                .filter(line -> line.startsWith(waiting)).toList();
        List<String> before = conflicts.call();
        Transfers.NEXT_STEP.set(() -> {
            await().atMost(PATIENCE).until(conflicts, now -> !now.equals(before));
            throw new IllegalStateException("the winner fails");
        });
        Transfers.NEXT_ADVICE.set(call -> {
            threads.submit(() -> instances.get(2).getBean(Transfers.class).send(key, 1));
            await().atMost(PATIENCE).until(() -> Transfers.RUNS.get() == 1);
            return call.proceed();
        });
        send();
        assertThat(Transfers.RUNS).hasValue(2);
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aLostRaceKeepsTheCallersWork() {
        List<String> won = loseNextRace();
        inside(transaction(), status -> {
            joined.update("INSERT INTO tx_payments VALUES (?)", key);
            assertThat(transfers.sendInSnapshot(key)).isEqualTo(won.get(0));
        });
        assertStored(2, Status.SUCCESS);
    }

    @Test
    void anOldSnapshotHidesNoRecord() {
        inside(snapshot(), status -> {
            joined.queryForList("SELECT status FROM inside_record");
            assertThat(elsewhere(() -> second.send(key, 1))).isEqualTo(send());
            transfers.send(key + "new", 1);
        });
        assertStored(2, Status.SUCCESS, Status.SUCCESS);
    }

    @Test
    void aRollbackLeavesNoRecord() throws Exception {
        failNextRun(new IllegalStateException("out of paper"));
        assertThatThrownBy(this::send).hasMessage("out of paper");
        Transfers.NEXT_STEP.set(() -> {
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            return null;
        });
        send();
        inside(transaction(), status -> {
            send();
            status.setRollbackOnly();
        });
        assertStored(0);
        assertThat(second.send(key, 1)).isEqualTo(send());
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aFinalExceptionIsReplayed() {
        failNextRun(new Payments.Declined("no funds"));
        assertThatThrownBy(this::send).isInstanceOf(Payments.Declined.class);
        assertThatThrownBy(() -> second.send(key, 1)).isInstanceOf(Payments.Declined.class).hasMessage("no funds");
        assertStored(0, Status.REJECTED);
    }

    @Test
    void aFinalExceptionIsStoredAfterTheCallersRollback() {
        failNextRun(new Payments.Declined("no funds"));
        assertThatThrownBy(() -> inside(transaction(), status -> assertThatThrownBy(this::send).hasMessage("no funds")))
                .isInstanceOf(UnexpectedRollbackException.class);
        assertStored(0, Status.REJECTED);
    }

    @Test
    void anExceptionThatIsListedAsUnknownBlocksTheKey() {
        failNextRun(new UncheckedIOException(new SocketTimeoutException()));
        assertThatThrownBy(() -> transfers.sendInSnapshot(key)).isInstanceOf(UncheckedIOException.class);
        assertProblem("outcome-unknown", () -> second.sendInSnapshot(key));
        assertStored(0, Status.UNKNOWN);
    }

    @Test
    void anExceptionThatCommitsIsReplayedUnlessItIsRetryable() {
        failNextRun(new IOException("try again"));
        assertThatThrownBy(this::send).hasMessage("try again");
        assertThat(rows()).isZero();
        failNextRun(new ParseException("half done", 7));
        assertThatThrownBy(this::send).hasMessage("half done");
        assertThatThrownBy(() -> second.send(key, 1)).hasMessage("half done");
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void retryAdviceClaimsInEachTransaction() throws Exception {
        Transfers.NEXT_ADVICE.set(call -> {
            for (Exception failure : List.of(new IllegalStateException("rolls back"), new IOException("retryable"))) {
                failNextRun(failure);
                assertThatThrownBy(((ProxyMethodInvocation) call).invocableClone()::proceed).isSameAs(failure);
            }
            return call.proceed();
        });
        assertThat(send()).isEqualTo(second.send(key, 1));
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void failedAndExpiredRecordsRunAgain() throws Exception {
        send();
        for (String change : List.of("status = 2", "status = 4")) {
            long version = number("version");
            jdbc.update("UPDATE inside_record SET " + change);
            send();
            assertThat(number("version")).isGreaterThan(version);
        }
        assertThat(number("attempts")).isEqualTo(3);
        jdbc.update("UPDATE inside_record SET expire_time = 1");
        transfers.send(key, 2);
        assertThat(number("attempts")).isOne();
        jdbc.update("UPDATE inside_record SET status = 2");
        assertThat(transfers.send(key, 3)).as("a corrected request").isEqualTo(second.send(key, 3));
        assertStored(5, Status.SUCCESS);
    }

    @Test
    void theRecordSettlesALostCommit() throws Exception {
        loseNextCommit(false);
        assertThatThrownBy(this::send).isInstanceOf(RuntimeException.class);
        assertThat(rows()).isZero();
        loseNextCommit(true);
        assertThat(send()).isEqualTo(second.send(key, 1));
        assertStored(1, Status.SUCCESS);
    }

    @Test
    void aKilledConnectionLeavesNoRecord() throws Exception {
        for (boolean methodNotices : List.of(true, false)) {
            Transfers.NEXT_STEP.set(() -> {
                killConnection();
                await().pollInSameThread().pollDelay(Duration.ZERO).atMost(PATIENCE)
                        .until(() -> catchThrowable(() -> joined.queryForList("SELECT 1")) != null);
                return methodNotices ? joined.queryForList("SELECT 1") : null;
            });
            assertThatThrownBy(this::send).isInstanceOf(RuntimeException.class);
            dataSource.replaceConnections();
            assertStored(0);
        }
        second.send(key, 1);
        assertStored(1, Status.SUCCESS);
        assertThat(Transfers.RUNS).hasValue(3);
    }

    @Test
    void callersThatHoldTheWholePoolAllRun() throws Exception {
        int callers = 12;
        CyclicBarrier start = new CyclicBarrier(callers);
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            String own = key + i;
            calls.add(threads.submit(() -> {
                start.await();
                inside(transaction(), status -> {
                    await().pollDelay(Duration.ZERO).atMost(PATIENCE)
                            .until(() -> dataSource.isExhausted() || Transfers.RUNS.get() > 0);
                    transfers.send(own, 1);
                });
                return null;
            }));
        }
        for (Future<?> call : calls) {
            call.get();
        }
        assertThat(rows()).isEqualTo(callers);
    }

    String send() throws Exception {
        return transfers.send(key, 1);
    }

    /** Lets the second instance finish the key after the first has read its record. Returns a list for the receipt. */
    List<String> loseNextRace() {
        List<String> won = new ArrayList<>();
        Transfers.NEXT_ADVICE.set(call -> {
            won.add(elsewhere(() -> second.sendInSnapshot(key)));
            return call.proceed();
        });
        return won;
    }

    TransactionTemplate transaction() {
        return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    }

    TransactionTemplate snapshot() {
        TransactionTemplate snapshot = transaction();
        snapshot.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
        return snapshot;
    }

    void assertStored(int rows, Status... records) {
        assertThat(rows()).as("committed rows").isEqualTo(rows);
        assertThat(jdbc.query("SELECT status FROM inside_record", (row, index) -> Status.values()[row.getInt(1)]))
                .containsExactly(records);
    }

    private static FaultyDataSource poolOf(ConfigurableApplicationContext instance) throws SQLException {
        return instance.getBean(DataSource.class).unwrap(FaultyDataSource.class);
    }

    private int rows() {
        return jdbc.queryForObject("SELECT count(*) FROM tx_payments WHERE payment_key LIKE ?", int.class, key + "%");
    }

    private long number(String column) {
        return jdbc.queryForObject("SELECT " + column + " FROM inside_record", long.class);
    }

    private void loseNextCommit(boolean afterServerCommitted) {
        Transfers.NEXT_STEP.set(() -> {
            dataSource.loseNextCommit(afterServerCommitted);
            return null;
        });
    }

    private static void failNextRun(Exception failure) {
        Transfers.NEXT_STEP.set(() -> {
            throw failure;
        });
    }

    /** Makes the call on another thread, outside the current transaction. */
    String elsewhere(Callable<String> call) throws Exception {
        try {
            return threads.submit(() -> whenAvailable(call)).get(2 * PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException failure) {
            throw (Exception) failure.getCause();
        }
    }

    /** On a busy machine, a short time budget can end before the store replies. */
    private static String whenAvailable(Callable<String> call) {
        return await().pollInSameThread().pollDelay(Duration.ZERO).atMost(PATIENCE)
                .ignoreExceptionsMatching(failure -> failure instanceof IdempotentException refusal
                        && List.of("unavailable", "overloaded").contains(refusal.getProblem()))
                .until(call, receipt -> true);
    }
}
