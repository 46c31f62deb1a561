// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static io.nebis.bridge.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import io.nebis.spring.Idempotent;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import redis.clients.jedis.Jedis;

/** The round trips and commits of a transactional method, counted on the wire and by the server. */
class TripsTest {
    private static final String REDIS = System.getenv("NEBIS_TEST_REDIS");
    /** Background work can only add to a count, so the lowest of several requests is the request's own. */
    private static final int REQUESTS = 30;

    private final String name = Shop.unique();
    private final Jedis cache = RedisHosts.administrator(REDIS);
    private Relay database;
    private Relay redis;
    private ConfigurableApplicationContext context;

    @ImportAutoConfiguration(DataSourceAutoConfiguration.class)
    static class Ledger {
        private final JdbcTemplate jdbc;

        Ledger(DataSource source) {
            jdbc = new JdbcTemplate(source);
        }

        @Transactional
        public void unprotected(String entry) {
            jdbc.update("INSERT INTO counted_entries VALUES (?)", entry);
        }

        @Transactional
        @Idempotent(bizType = "book", effects = "database", keyExpression = "#p0", scope = "public")
        public void book(String entry) {
            unprotected(entry);
        }

        @Transactional
        @Idempotent(bizType = "bookForCaller", effects = "database", keyExpression = "#p0", scope = "caller")
        public void bookForCaller(String entry) {
            unprotected(entry);
        }
    }

    static class Counter {
        private final Ledger ledger;

        Counter(Ledger ledger) {
            this.ledger = ledger;
        }

        @Idempotent(bizType = "count", effects = "database", keyExpression = "#p0", scope = "public")
        public void count(String entry) {
            ledger.unprotected(entry);
        }
    }

    private Ledger start(String server, String... properties) throws Exception {
        Databases.observer(Databases.url(server))
                .execute("CREATE TABLE IF NOT EXISTS counted_entries (entry VARCHAR(20) PRIMARY KEY)");
        database = new Relay(Databases.address(server));
        redis = new Relay(REDIS);
        context = new SpringApplicationBuilder(Shop.Starter.class, Ledger.class, Counter.class,
                RedisTest.Bundles.class, RedisTest.Clients.class).bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties("spring.datasource.url=" + Databases.url(server, database.address()),
                        "spring.datasource.username=app", "spring.datasource.password=app-secret",
                        "spring.datasource.hikari.maximum-pool-size=4", "nebis.idempotent.record-expire-hours=24",
                        "spring.data.redis.url=redis://nebis-lock:lock-secret@" + redis.address(),
                        "nebis.idempotent.datasources.primary.create-schema=true",
                        "nebis.idempotent.table-name=" + name, "nebis.idempotent.service=" + name,
                        "nebis.idempotent.key-prefix=" + name, "nebis.idempotent.local-cache-millis=0",
                        "nebis.idempotent.limits.start-timeout-millis=60s", "nebis.idempotent.budget-millis=20s",
                        "nebis.idempotent.lock-expire-millis=60s")
                .properties(properties).run();
        return context.getBean(Ledger.class);
    }

    @AfterEach
    void stop() throws Exception {
        context.close();
        database.close();
        redis.close();
        cache.close();
    }

    /** The caller waits for every trip but the script that caches the response. */
    private long trips(Runnable request) {
        List<String> statements = database.recordTrips();
        List<String> commands = redis.recordTrips();
        request.run();
        return statements.size() + commands.stream().filter(command -> !command.contains("EVAL")).count();
    }

    private Set<String> cachedKeys() {
        return cache.keys(name + "idempotent:record:*");
    }

    @ParameterizedTest
    @CsvSource({"postgres,native,lettuce", "postgres,application,lettuce", "mariadb,native,lettuce",
        "mariadb,application,jedis"})
    void withACacheAFreshRequestAddsThreeTripsAndADuplicateTakesOneOrTwo(String server, String connections,
            String client) throws Exception {
        Ledger ledger = start(server, "nebis.connections=" + connections, "spring.data.redis.client-type=" + client,
                "nebis.idempotent.lock.cache-only=true");
        long own = Long.MAX_VALUE;
        for (int i = 0; i < REQUESTS; i++) {
            own = Math.min(own, trips(() -> ledger.unprotected(Shop.unique())));
        }
        long expected = own + 3;
        // MySQL takes the statements of a claim one by one from JDBC.
        boolean joinsStatements = connections.equals("native") || !Databases.url(server).startsWith("jdbc:mysql");
        String known = Shop.unique();
        ledger.book(known);
        await().untilAsserted(() -> {
            assertThat(trips(() -> ledger.book(known))).as("a duplicate").isOne();
            assertThat(cachedKeys()).isNotEmpty();
        });
        await().untilAsserted(() -> {
            cachedKeys().forEach(cache::del);
            long forgotten = trips(() -> ledger.book(known));
            long fresh = trips(() -> ledger.book(Shop.unique()));
            assertThat(cachedKeys()).as("both requests have reached Redis").hasSize(2);
            if (joinsStatements) {
                assertThat(List.of(forgotten, fresh)).containsExactly(2L, expected);
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"postgres,native", "mariadb,application"})
    void aFreshRequestAddsTwoTripsAndSkipsRedis(String server, String connections) throws Exception {
        Ledger ledger = start(server, "nebis.connections=" + connections);
        long own = Long.MAX_VALUE;
        long fresh = Long.MAX_VALUE;
        long duplicate = Long.MAX_VALUE;
        for (int i = 0; i < REQUESTS; i++) {
            String entry = Shop.unique();
            own = Math.min(own, trips(() -> ledger.unprotected(Shop.unique())));
            fresh = Math.min(fresh, trips(() -> ledger.book(entry)));
            duplicate = Math.min(duplicate, trips(() -> ledger.book(entry)));
        }
        assertThat(cache.keys(name + "*")).isEmpty();
        if (!Databases.url(server).startsWith("jdbc:mysql")) {
            assertThat(List.of(fresh, duplicate)).containsExactly(own + 2, 1L);
        }
    }

    /** Returns the trips of the request that needs the fewest. */
    private List<String> fewestTrips(Consumer<String> request) {
        return Stream.generate(() -> {
            List<String> sent = database.recordTrips();
            request.accept(Shop.unique());
            return List.copyOf(sent);
        }).limit(REQUESTS).min(Comparator.comparingInt(List::size)).orElseThrow();
    }

    @Test
    void onMysqlWithJdbcAFreshRequestAddsFiveTripsAndADuplicateTakesTwo() throws Exception {
        Ledger ledger = start("mysql-server", "nebis.connections=application");
        String known = Shop.unique();
        ledger.book(known);
        int own = fewestTrips(ledger::unprotected).size();
        assertThat(fewestTrips(ledger::book)).hasSize(own + 5);
        assertThat(fewestTrips(entry -> ledger.book(known))).hasSize(2);
    }

    @Test
    void aMethodAboveATransactionAddsThreeTripsAndSkipsRedis() throws Exception {
        Ledger ledger = start("postgres");
        Counter counter = context.getBean(Counter.class);
        int own = fewestTrips(ledger::unprotected).size();
        assertThat(fewestTrips(counter::count)).hasSize(own + 3);
        assertThat(cache.keys(name + "*")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock.skip-atomic=false", "lock.cache-only=true", "lock.driver=redis",
        "fail-open=false", "profile=article"})
    void aMethodAboveATransactionKeepsTheLockWhereItWasAskedFor(String setting) throws Exception {
        start("postgres", "nebis.idempotent." + setting);
        List<String> commands = redis.recordTrips();
        await().untilAsserted(() -> {
            context.getBean(Counter.class).count(Shop.unique());
            assertThat(cachedKeys()).isNotEmpty();
        });
        assertThat(commands).anyMatch(one -> one.contains("EVAL")).noneMatch(one -> one.contains("MGET"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"native", "application"})
    void aFreshRequestCommitsTwiceAndADuplicateNever(String connections) throws Exception {
        Ledger ledger = start("postgres", "nebis.connections=" + connections, "nebis.idempotent.lock.driver=none");
        JdbcTemplate observer = Databases.observer(Databases.url("postgres"));
        String writers = "SELECT txid_snapshot_xmax(txid_current_snapshot())";
        await().untilAsserted(() -> {
            String entry = Shop.unique();
            long before = observer.queryForObject(writers, Long.class);
            ledger.book(entry);
            assertThat(observer.queryForObject(writers, Long.class)).isEqualTo(before + 2);
            ledger.book(entry);
            assertThat(observer.queryForObject(writers, Long.class)).isEqualTo(before + 2);
        });
    }

    /** The JVM does not remember that a class is missing, so each such search reads the whole class path. */
    @Test
    void aRequestAndItsRepeatSearchForNoMissingClass(@TempDir Path folder) throws Exception {
        Ledger ledger = start("postgres", "nebis.idempotent.lock.driver=none");
        Runnable requests = () -> {
            for (Consumer<String> method : List.<Consumer<String>>of(ledger::book, ledger::bookForCaller,
                    context.getBean(Counter.class)::count)) {
                String entry = Shop.unique();
                method.accept(entry);
                method.accept(entry);
            }
        };
        requests.run();
        Path file = folder.resolve("exceptions.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.JavaExceptionThrow");
            recording.start();
            requests.run();
            assertThatException().isThrownBy(() -> Class.forName("Control"));
            recording.dump(file);
        }
        assertThat(RecordingFile.readAllEvents(file))
                .filteredOn(event -> event.getThread().getJavaThreadId() == Thread.currentThread().threadId())
                .filteredOn(event -> event.getClass("thrownClass").getName().endsWith("ClassNotFoundException"))
                .extracting(event -> event.getString("message")).containsOnly("Control");
    }

    @ParameterizedTest
    @CsvSource({"lock.cache-only=true,MGET", "lock.driver=redis,EVAL",
        "lock.cache-only=false,EVAL", "claim=inside,EVAL", "profile=article,EVAL"})
    void theLockIsKeptWhereItWasAskedFor(String setting, String command) throws Exception {
        Ledger ledger = start("postgres", "nebis.idempotent." + setting);
        List<String> commands = redis.recordTrips();
        await().untilAsserted(() -> {
            ledger.book(Shop.unique());
            assertThat(cachedKeys()).isNotEmpty();
        });
        assertThat(commands.stream().anyMatch(one -> one.contains("MGET")) ? "MGET" : "EVAL").isEqualTo(command);
    }
}
