// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.shop.Shop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.client.TestRestTemplate;
import org.springframework.test.context.ActiveProfiles;

/** With a real port, and with Redis as the lock service. */
@SpringBootTest(classes = Shop.class, webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@ActiveProfiles("postgres")
class PostgresCrashTest extends WriteMarkCases {
    @Autowired TestRestTemplate http;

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
    void everySimulatedDeathEndsLikeARealKill(@TempDir Path folder) throws Exception {
        List<Death> deaths = new ArrayList<>();
        Map.of("bankInTransaction", "orders charges", "claimInside", "orders points", "twoTransactions",
                "orders points", "aboveService", "orders", "checkout", "orders charges parcels")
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
        }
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
