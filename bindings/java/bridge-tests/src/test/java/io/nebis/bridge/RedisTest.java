// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static io.nebis.bridge.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.boot.NebisSettings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.LettuceClientConfigurationBuilderCustomizer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import org.springframework.data.redis.core.RedisConnectionUtils;
import reactor.core.publisher.Mono;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.ClientKillParams;

/** The Redis store and lock through Lettuce, Jedis and Java sockets. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
class RedisTest {
    private static final String REDIS = System.getenv("NEBIS_TEST_REDIS");
    private static final String MEMORY = "nebis.idempotent.datasources.primary.driver=memory";
    private static final String LOCK = "nebis.idempotent.lock.driver=redis";

    private final String prefix = Shop.unique();
    private final Jedis observer = RedisHosts.administrator(REDIS);

    @ImportAutoConfiguration(SslAutoConfiguration.class)
    static class Bundles { }

    @ImportAutoConfiguration(DataRedisAutoConfiguration.class)
    static class Clients { }

    /** Like a cloud's token service, it is slower than the native driver's connect timeout. */
    static class Tokens implements RedisCredentialsProviderFactory {
        @Value("${role}")
        private String role;

        @Override
        public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration servers) {
            return () -> Mono.just(RedisCredentials.just("nebis-" + role, role + "-secret"))
                    .delayElement(Duration.ofMillis(600));
        }

        @Bean
        LettuceClientConfigurationBuilderCustomizer tokens() {
            return client -> client.redisCredentialsProviderFactory(this);
        }
    }

    static class FactoryInCode {
        @Bean
        LettuceConnectionFactory factory() {
            return new LettuceConnectionFactory(
                    RedisHosts.login(new RedisStandaloneConfiguration("127.0.0.1", RedisHosts.port(REDIS)), "store"));
        }
    }

    @AfterEach
    void closeObserver() {
        observer.close();
    }

    private SpringApplicationBuilder application(String client, String address) {
        SpringApplicationBuilder builder = new SpringApplicationBuilder(Shop.Starter.class, Shop.Orders.class,
                Bundles.class).bannerMode(Banner.Mode.OFF).registerShutdownHook(false)
                .properties("nebis.connections=application", "nebis.idempotent.scope=public",
                        "nebis.idempotent.record-expire-hours=24",
                        "nebis.idempotent.service=shop", "nebis.idempotent.key-prefix=" + prefix,
                        "nebis.idempotent.limits.start-timeout-millis=60s", "nebis.idempotent.budget-millis=20s",
                        "nebis.idempotent.lock-expire-millis=60s", "nebis.idempotent.limits.local-cache-bytes=0",
                        "nebis.idempotent.limits.drain-timeout-millis=100", "nebis.idempotent.effects=external",
                        "spring.data.redis.client-type=" + client, "spring.data.redis.timeout=10m");
        if (address != null) {
            builder.properties("spring.data.redis.host=127.0.0.1",
                    "spring.data.redis.port=" + RedisHosts.port(address), "spring.data.redis.username=nebis-store",
                    "spring.data.redis.password=store-secret");
        }
        return client.equals("sockets") ? builder : builder.sources(Clients.class);
    }

    private static Shop start(SpringApplicationBuilder application, String... properties) {
        Shop shop = new Shop(application.properties(properties).run());
        awaitService(shop);
        return shop;
    }

    private static void awaitService(Shop shop) {
        await().ignoreExceptionsInstanceOf(IdempotentException.class)
                .until(() -> shop.orders().ship(Shop.unique()), Objects::nonNull);
    }

    @ParameterizedTest
    @CsvSource({"lettuce,LettuceConnectionFactory", "jedis,JedisConnectionFactory", "sockets,Java sockets"})
    void sharesRecordsAndLocksWithANativeInstance(String client, String origin, CapturedOutput log) {
        String[] common = {LOCK, "spring.data.redis.url=redis://nebis-both:both-secret@" + REDIS + "/3",
            "nebis.idempotent.duplicate-handler=wait", "nebis.idempotent.wait-millis=60s"};
        try (Shop bridged = start(application(client, null), common);
                Shop other = start(application("sockets", null).properties(common), "nebis.connections=native")) {
            assertThat(log).contains(origin + "), because", "with the native driver");
            String channel = prefix + "idempotent:left";
            CompletableFuture<String> duplicate = new CompletableFuture<>();
            other.orders().onNextRun(() -> {
                duplicate.completeAsync(() -> bridged.orders().ship("a"));
                await().until(() -> observer.pubsubNumSub(channel).get(channel) > 0);
            });
            assertThat(other.orders().ship("a")).isEqualTo(duplicate.join());
            observer.scriptFlush();
            assertThat(bridged.orders().ship("b")).isEqualTo(other.orders().ship("b"));
            assertThat(observer.keys(prefix + "*")).as("database 0").isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"lettuce,native", "lettuce,application", "jedis,application", "sockets,native", "sockets,application"})
    void aNewPasswordNeedsNoRestart(String client, String connections) {
        observer.aclSetUser(prefix, "on", ">old", "~*", "&*", "+@all");
        try (Shop shop = start(application(client, REDIS), LOCK, "nebis.connections=" + connections,
                "nebis.idempotent.fail-open=false", "spring.data.redis.username=" + prefix,
                "spring.data.redis.password=old")) {
            // The lock is required here, so a request is refused if a further connection opens slowly.
            String receipt = await().ignoreExceptionsInstanceOf(IdempotentException.class)
                    .until(() -> shop.orders().ship("a"), Objects::nonNull);
            observer.aclSetUser(prefix, "<old", ">new");
            Object factory = shop.context().getBeanProvider(RedisConnectionFactory.class).getIfAvailable();
            if (factory instanceof LettuceConnectionFactory lettuce) {
                lettuce.getStandaloneConfiguration().setPassword("new");
            } else if (factory instanceof JedisConnectionFactory jedis) {
                jedis.getStandaloneConfiguration().setPassword("new");
            } else {
                TestPropertyValues.of("spring.data.redis.password=new").applyTo(shop.context());
            }
            observer.clientKill(new ClientKillParams().user(prefix));
            awaitService(shop);
            assertThat(await().ignoreExceptionsInstanceOf(IdempotentException.class)
                    .until(() -> shop.orders().ship("a"), Objects::nonNull)).isEqualTo(receipt);
        }
    }

    @ParameterizedTest
    @CsvSource({"lettuce,native", "lettuce,application", "jedis,application"})
    void aNewUserRetiresTheConnectionsOfTheOldOne(String client, String connections) {
        String next = prefix + "next";
        observer.aclSetUser(prefix, "on", ">secret", "~*", "&*", "+@all");
        try (Shop shop = start(application(client, REDIS), "nebis.connections=" + connections,
                "spring.data.redis.username=" + prefix, "spring.data.redis.password=secret")) {
            String receipt = shop.orders().ship("a");
            Object factory = shop.context().getBean(RedisConnectionFactory.class);
            (factory instanceof LettuceConnectionFactory lettuce ? lettuce.getStandaloneConfiguration()
                    : ((JedisConnectionFactory) factory).getStandaloneConfiguration()).setUsername(next);
            // The server does not know the new user yet, so the old connections must stay.
            await().ignoreExceptionsInstanceOf(IdempotentException.class).until(() ->
                    receipt.equals(shop.orders().ship("a"))
                            && observer.aclLog().stream().anyMatch(refusal -> next.equals(refusal.getUsername())));

            observer.aclSetUser(next, "on", ">secret", "~*", "&*", "+@all");
            await().ignoreExceptionsInstanceOf(IdempotentException.class).until(() ->
                    receipt.equals(shop.orders().ship("a")) && observer.clientList().contains("user=" + next));
            observer.aclSetUser(prefix, "-@all");
            awaitService(shop);
        }
    }

    @Test
    void anApplicationWithOnlyMongoDbIsAskedForItsStore() {
        assertThatThrownBy(() -> application("sockets", null)
                .properties("spring.data.mongodb.uri=mongodb://127.0.0.1/shop").run())
                .hasStackTraceContaining("only database is MongoDB");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    void aLostReplyNeitherBlocksNorRepeatsARequest(String client) throws Exception {
        try (Relay relay = new Relay(REDIS); Shop shop = start(application(client, relay.address()))) {
            relay.loseReply("order-17", () -> true);
            String receipt = shop.orders().ship("order-17");
            assertThat(relay.hasLostReply()).isTrue();
            assertThat(shop.orders().ship("order-17")).isEqualTo(receipt);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    void anOutageRefusesRequestsUntilItEnds(String client) throws Exception {
        for (Relay.State outage : List.of(Relay.State.HUNG, Relay.State.DOWN)) {
            try (Relay relay = new Relay(REDIS);
                    Shop shop = start(application(client, relay.address()), "nebis.idempotent.budget-millis=1000")) {
                relay.set(outage);
                assertThatThrownBy(() -> shop.orders().ship("a")).isInstanceOfSatisfying(IdempotentException.class,
                        refusal -> assertThat(refusal.getProblem()).contains("unavailable"));
                relay.set(Relay.State.DOWN);
                relay.set(Relay.State.UP);
                awaitService(shop);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    void ignoresTheCallersTransactionFullPoolAndInterrupt(String client) {
        observer.aclSetUser(prefix, "on", ">secret", "~*", "+@all");  // the application's own commands need more
        try (Shop shop = start(application(client, REDIS), "spring.data.redis.jedis.pool.max-active=1",
                "spring.data.redis.lettuce.pool.max-active=2", "spring.data.redis.username=" + prefix,
                "spring.data.redis.password=secret")) {
            RedisConnectionFactory factory = shop.context().getBean(RedisConnectionFactory.class);
            RedisConnection callers = RedisConnectionUtils.bindConnection(factory);
            callers.multi();
            shop.orders().onNextRun(Thread.currentThread()::interrupt);
            String receipt = shop.orders().ship("a");
            assertThat(Thread.interrupted()).isTrue();
            callers.discard();
            RedisConnectionUtils.unbindConnection(factory);
            assertThat(shop.orders().ship("a")).isEqualTo(receipt);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis", "sockets"})
    void trustsOnlyTheBundlesCertificate(String client) {
        String address = System.getenv("NEBIS_TEST_REDIS_TLS");
        try (Shop shop = start(application(client, address), "spring.data.redis.ssl.bundle=redis",
                "spring.ssl.bundle.pem.redis.truststore.certificate=file:"
                        + System.getenv("NEBIS_TEST_REDIS_TLS_CA"))) {
            assertThat(shop.orders().ship("a")).isEqualTo(shop.orders().ship("a"));
        }
        assertThatThrownBy(() -> start(application(client, address), "spring.data.redis.ssl.enabled=true"))
                .hasStackTraceContaining("PKIX");
    }

    @Test
    void readsTheSectionsOwnCaFile() {
        try (Shop shop = start(application("lettuce", System.getenv("NEBIS_TEST_REDIS_TLS")),
                "spring.data.redis.ssl.enabled=true",
                "nebis.idempotent.datasources.primary.tls-ca-file=" + System.getenv("NEBIS_TEST_REDIS_TLS_CA"))) {
            assertThat(shop.orders().ship("a")).isEqualTo(shop.orders().ship("a"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    void startUpNamesWhatIsWrong(String client) throws Exception {
        assertThatThrownBy(() -> start(application(client, REDIS), "spring.data.redis.password=typo"))
                .hasStackTraceContaining("rejected the user name or password");
        try (Relay relay = new Relay(REDIS)) {
            relay.set(Relay.State.DOWN);
            assertThatThrownBy(() -> start(application(client, relay.address()), MEMORY,
                    "nebis.idempotent.fail-open=false", "nebis.idempotent.limits.start-timeout-millis=300"))
                    .hasStackTraceContaining("the Redis for locks cannot be reached at " + relay.address());
        }
        observer.configSet("maxmemory", "1gb", "maxmemory-policy", "allkeys-lru");
        try {
            assertThatThrownBy(() -> start(application(client, REDIS))).hasStackTraceContaining("evicts records");
        } finally {
            observer.configSet("maxmemory", "0", "maxmemory-policy", "noeviction");
        }
    }

    @ParameterizedTest
    @CsvSource({"lock,memory,lock", "store,redis,datasources.primary"})
    void aCredentialsProviderIsUsedWithoutASetting(String role, String store, String section) {
        try (Shop shop = start(application("lettuce", REDIS).sources(Tokens.class), Shop.AUTO, "role=" + role,
                "spring.data.redis.username=", "spring.data.redis.password=",
                "nebis.idempotent.datasources.primary.driver=" + store, "nebis.idempotent.fail-open=false")) {
            assertThat(shop.context().getBean(NebisSettings.class).usesHost(section)).isTrue();
            assertThat(observer.clientList()).containsPattern("name=nebis .*user=nebis-" + role);
        }
        await().until(() -> !observer.clientList().contains("user=nebis-" + role));
    }

    @Test
    void aFactoryThatIsConfiguredInCodeNamesTheServer() {
        start(application("sockets", null).sources(FactoryInCode.class),
                "nebis.idempotent.datasources.primary.driver=redis").close();
        assertThat(observer.keys(prefix + "idempotent:row:*")).isNotEmpty();
    }

    @Test
    void aFactoryForAnotherServerIsNotUsed(CapturedOutput log) throws Exception {
        try (Relay relay = new Relay(REDIS)) {
            start(application("sockets", relay.address()).sources(FactoryInCode.class)).close();
            assertThat(log).contains("spring.data.redis over Java sockets");
        }
    }
}
