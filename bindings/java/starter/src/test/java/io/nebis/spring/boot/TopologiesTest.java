// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;

@Tag("long")
@Tag("topologies")
class TopologiesTest {
    @ImportAutoConfiguration(SslAutoConfiguration.class)
    static class Bundles { }

    @ImportAutoConfiguration(DataRedisAutoConfiguration.class)
    static class Clients { }

    private static String nodes(String group) {
        return IntStream.rangeClosed(1, 3).mapToObj(i -> Applications.server(group + "_" + i))
                .collect(Collectors.joining(","));
    }

    private static String[] login(String role) {
        return new String[] {"spring.data.redis.username=nebis-" + role,
            "spring.data.redis.password=" + role + "-secret"};
    }

    private static String[] sentinels() {
        return new String[] {"spring.data.redis.sentinel.master=nebis",
            "spring.data.redis.sentinel.nodes=" + nodes("REDIS_SENTINEL"),
            "spring.data.redis.sentinel.username=nebis-sentinel",
            "spring.data.redis.sentinel.password=sentinel-secret"};
    }

    @Test
    void redisWithAUser() {
        Applications.assertUsesRedisLocks(Applications.builder().properties("spring.data.redis.host=127.0.0.1",
                "spring.data.redis.port=" + Applications.server("REDIS_ACL").split(":")[1],
                "spring.data.redis.username=app", "spring.data.redis.password=app-secret"));
    }

    @Test
    void redisWithAnSslBundle() {
        Applications.assertUsesRedisLocks(Applications.builder(Bundles.class).properties(
                "spring.data.redis.url=redis://nebis-lock:lock-secret@" + Applications.server("REDIS_TLS"),
                "spring.data.redis.ssl.bundle=redis",
                "spring.ssl.bundle.pem.redis.truststore.certificate=file:" + Applications.server("REDIS_TLS_CA")));
    }

    @Test
    void redisSentinel() {
        Applications.assertUsesRedisLocks(Applications.builder().properties(sentinels()).properties(login("lock")));
    }

    @Test
    void redisCluster() {
        Applications.assertUsesRedisLocks(Applications.builder().properties(login("lock"))
                .properties("spring.data.redis.cluster.nodes=" + nodes("REDIS_CLUSTER")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    void redisGroupsThroughTheApplicationsClient(String client) {
        String[] cluster = {"spring.data.redis.cluster.nodes=" + nodes("REDIS_CLUSTER")};
        for (String[] group : List.of(sentinels(), cluster)) {
            Applications.assertSharesRecords(() -> Applications.builder(Clients.class).properties(group)
                    .properties(login("store"))
                    .properties("nebis.connections=application", "spring.data.redis.client-type=" + client));
        }
    }

    @Test
    void databasesWithTls() {
        String postgres = "jdbc:postgresql://" + Applications.server("POSTGRES_TLS") + "/postgres";
        for (String url : List.of(postgres, "jdbc:mysql://" + Applications.server("MARIADB_TLS") + "/app",
                postgres + "?sslmode=verify-full&sslrootcert=" + Applications.server("POSTGRES_TLS_CA"))) {
            Applications.assertSharesRecords(() -> Applications.builder().properties(Applications.CREATE_SCHEMA,
                    "spring.datasource.url=" + url, "spring.datasource.username=app",
                    "spring.datasource.password=app-secret"));
        }
    }
}
