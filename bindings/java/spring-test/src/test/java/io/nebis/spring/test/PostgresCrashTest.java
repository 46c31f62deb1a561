// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.shop.Services;
import io.nebis.shop.Shop;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.test.CrashReport.Verdict;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.resttestclient.TestRestTemplate;
import org.springframework.boot.resttestclient.autoconfigure.AutoConfigureTestRestTemplate;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.ActiveProfiles;

/** With a real port, and with Redis as the lock service. */
@SpringBootTest(classes = Shop.class, webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@ActiveProfiles("postgres")
@AutoConfigureTestRestTemplate
@SuppressWarnings("removal") // RestTemplate, which applications still use
class PostgresCrashTest extends EffectMarkCases {
    @Autowired TestRestTemplate http;
    @Autowired IdempotentOperator operator;

    /** A request that waits in the other process, and what its simulated death gave. */
    private record Death(String path, String key, String counters, Scenarios.Interruption simulated) { }

    @Override
    void send(String path, String key) {
        KilledShop.send(http.getRestTemplate(), http.getRootUri(), path, key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET LOCAL search_path = pg_catalog", "SET TRANSACTION READ ONLY"})
    void aTransactionThatCannotReachTheRecordCommitsAfterItsMark(String setting) {
        assertThat(runsAgainAfter(() -> transactions.executeWithoutResult(open -> {
            write();
            jdbc.execute(setting);
        }))).isFalse();
        assertThat(count("points", order)).isOne();
    }

    @Test
    void aCallToRedisThatFollowsTheCommitFails() {
        assertThat(scenarios(plan("evicts", "orders").run(), Verdict.STUCK)).containsExactly("fail after Redis set()");
        assertThat(scenarios(plan("completed", "orders").verify(), Verdict.OK)).contains("fail after Redis del()");
    }

    /** A deferred trigger runs during COMMIT, where it ends its own session. */
    @Test
    void aCommitThatIsDroppedLetsTheRetryRun() {
        jdbc.execute("""
                CREATE TABLE crash_dropped (reference text);
                CREATE FUNCTION crash_drop() RETURNS trigger LANGUAGE plpgsql AS
                    'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(60); RETURN NULL; END';
                CREATE CONSTRAINT TRIGGER dropping AFTER INSERT ON crash_dropped INITIALLY DEFERRED
                    FOR EACH ROW EXECUTE FUNCTION crash_drop()""");
        Runnable dropped = () -> orders.run(() -> jdbc.update("INSERT INTO crash_dropped VALUES ('')"));
        assertThat(answers(checkout::run, dropped)).endsWith("ran").doesNotHaveDuplicates();
        assertThat(answers(services::runWithoutTransaction, dropped)).endsWith("ran").doesNotHaveDuplicates();
    }

    @Test
    void aFunctionInATransactionNeedsNoMarkOfItsOwn() {
        jdbc.execute("CREATE FUNCTION crash_number() RETURNS text LANGUAGE sql AS 'SELECT random()::text'");
        assertThat(runsAgainAfter(() -> transactions.executeWithoutResult(open -> {
            jdbc.update("INSERT INTO crash_points VALUES (crash_number())");
            open.setRollbackOnly();
        }))).isTrue();
        Services.BODY.set(key -> orders.run(() -> jdbc.update("INSERT INTO crash_points VALUES (crash_number())")));
        counting(crashTest.of(checkout::run), "points").forbidOperator().verify();
    }

    @Test
    void everySimulatedDeathEndsLikeARealKill(@TempDir Path folder) throws Exception {
        List<Death> deaths = new ArrayList<>();
        Map.of("bankInTransaction", "orders charges", "claimInside", "orders points", "twoTransactions",
                "orders points", "aboveService", "orders", "completed", "orders", "checkout",
                "orders charges parcels", "paid", "points charges", "paidAboveService", "points charges",
                "sale", "orders points payments", "saleWithoutKey", "orders charges")
                .forEach((path, counters) -> {
                    Scenarios scenarios = new Scenarios(plan(path, counters));
                    scenarios.run();
                    scenarios.interruptions().stream().filter(one -> one.attempt().isDead())
                            .forEach(one -> deaths.add(new Death(path, UUID.randomUUID().toString(), counters, one)));
                });
        assertThat(deaths).hasSizeGreaterThan(60);
        holdAndKill(deaths, folder);

        for (Death death : deaths) {
            String scenario = death.path() + ": " + death.simulated().faults();
            assertThat(effectsOf(death)).as(scenario).isEqualTo(death.simulated().atDeath().toString());
            CrashPlan plan = plan(death.path(), death.counters());
            Client.Retries real = new Client(plan, new BackgroundTasks(plan.beans)).retry(death.key());
            assertThat(real + " " + effectsOf(death)).as(scenario)
                    .isEqualTo(death.simulated().retries() + " " + death.simulated().effects());
            if (death.path().startsWith("sale")) {
                assertPaidAndBookedOnce(death, real.last().needsOperator());
            }
        }
    }

    /** Only a death inside a call without a key needs an operator, who settles that step. */
    private void assertPaidAndBookedOnce(Death death, boolean needsOperator) {
        Point point = death.simulated().point();
        boolean isInCall = death.simulated().faults().stream()
                .anyMatch(fault -> fault.point().site().endsWith(" saleWithoutKey.payWithoutKey")
                        && fault.point().kind() != Point.Kind.AFTER_METHOD);
        assertThat(needsOperator).as(death.path() + " " + point).isEqualTo(isInCall);
        if (needsOperator) {
            IdempotentOperator.Entry step = Stream
                    .iterate(operator.held(null), Objects::nonNull,
                            page -> page.next() == null ? null : operator.held(page.next()))
                    .flatMap(page -> page.entries().stream())
                    .filter(held -> death.key().equals(held.fields().get("order"))).findFirst().orElseThrow();
            operator.settle(step, count("charges", death.key()) > 0 ? Finding.happened(null) : Finding.didNotHappen(),
                    "test", "the bank's ledger");
            send(death.path(), death.key());
        }
        assertThat(death.counters().split(" ")).as(death.path() + " " + point)
                .allMatch(name -> count(name, death.key()) == 1);
    }

    private void holdAndKill(List<Death> deaths, Path folder) throws Exception {
        Path requests = Files.write(folder.resolve("requests"), deaths.stream()
                .map(one -> KilledShop.describe(one.path(), one.key(), one.simulated().faults())).toList());
        Path log = folder.resolve("log");
        Process shop = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path"),
                "-Djava.io.tmpdir=" + folder, "-Dnebis.library.path=" + System.getProperty("nebis.library.path"),
                "-Dpartners.url=" + partners.url(), KilledShop.class.getName(), requests.toString())
                .redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            await().atMost(Duration.ofMinutes(5))
                    .until(() -> !shop.isAlive() || Files.readString(log).contains(KilledShop.READY));
        } finally {
            shop.destroyForcibly();
        }
        assertThat(shop.waitFor()).as(Files.readString(log)).isEqualTo(128 + 9);
        // Leases end at slightly different times, and a retry that meets a live step has an answer of its own.
        await().atMost(Duration.ofMinutes(2)).until(() -> jdbc.queryForObject("SELECT count(*) FROM crash_record "
                + "WHERE status = 0 AND lease_expire_time > 1000 * extract(epoch FROM now())", Long.class) == 0);
    }

    private String effectsOf(Death death) {
        return Stream.of(death.counters().split(" ")).map(name -> name + "=" + count(name, death.key()))
                .collect(Collectors.joining(" "));
    }
}
