// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import io.nebis.engine.Host;
import io.nebis.spring.connection.redis.ClientFactory;
import java.util.Set;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration.WithAuthentication;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import redis.clients.jedis.Jedis;

/** Hosts for the conformance suites, with the rights that the manual lists for a "lock" or a "store". */
final class RedisHosts {
    private RedisHosts() { }

    static Host create(String client, String topology, String role, String address) {
        var single = login(new RedisStandaloneConfiguration("127.0.0.1", port(address)), role);
        var sentinel = login(new RedisSentinelConfiguration("nebis", Set.of(address)), role);
        sentinel.setSentinelUsername("nebis-sentinel");
        sentinel.setSentinelPassword("sentinel-secret");
        var cluster = login(new RedisClusterConfiguration(Set.of(address)), role);
        boolean jedis = client.equals("jedis");
        return ClientFactory.of(switch (topology) {
            case "sentinel" -> jedis ? new JedisConnectionFactory(sentinel) : new LettuceConnectionFactory(sentinel);
            case "cluster" -> jedis ? new JedisConnectionFactory(cluster) : new LettuceConnectionFactory(cluster);
            default -> jedis ? new JedisConnectionFactory(single) : new LettuceConnectionFactory(single);
        }).newHost();
    }

    static int port(String address) {
        return Integer.parseInt(address.split(":")[1]);
    }

    /** A connection with all rights, to inspect and disturb the server. */
    static Jedis administrator(String address) {
        Jedis jedis = new Jedis("127.0.0.1", port(address), 60_000);
        jedis.auth("default", "admin-secret");
        return jedis;
    }

    static <T extends WithAuthentication> T login(T servers, String role) {
        servers.setUsername("nebis-" + role);
        servers.setPassword(role + "-secret");
        return servers;
    }
}
