// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.nebis.engine.RedisHost;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration.WithAuthentication;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ClassUtils;

/** The application's Lettuce or Jedis connection factory. Use this class only if Spring Data Redis is present. */
public final class ClientFactory {
    private final String client;
    private final boolean providesCredentials;
    private final Supplier<Connector> connector;
    private final Map<String, Object> keys = new HashMap<>();
    private final Collection<RedisNode> nodes;
    private final WithAuthentication login;

    ClientFactory(String client, Object servers, boolean providesCredentials, Supplier<Connector> connector) {
        this.client = client;
        this.providesCredentials = providesCredentials;
        this.connector = connector;
        login = (WithAuthentication) servers;
        if (servers instanceof RedisSentinelConfiguration sentinels) {
            nodes = sentinels.getSentinels();
            keys.put("topology", "sentinel");
            keys.put("master-name", sentinels.getMaster().getName());
            keys.put("database", sentinels.getDatabase());
        } else if (servers instanceof RedisClusterConfiguration cluster) {
            nodes = cluster.getClusterNodes();
            keys.put("topology", "cluster");
        } else {
            RedisStandaloneConfiguration server = (RedisStandaloneConfiguration) servers;
            nodes = List.of(new RedisNode(server.getHostName().replaceAll("[\\[\\]]", ""), server.getPort()));
            keys.put("database", server.getDatabase());
        }
        keys.put("address", String.join(",", addresses()));
    }

    /** Returns null for another kind of factory, such as Redisson's. */
    public static ClientFactory of(Object bean) {
        ClassLoader loader = ClientFactory.class.getClassLoader();
        if (ClassUtils.isPresent("io.lettuce.core.RedisClient", loader)
                && bean instanceof LettuceConnectionFactory lettuce) {
            return LettuceConnector.describe(lettuce);
        }
        if (ClassUtils.isPresent("redis.clients.jedis.Jedis", loader) && bean instanceof JedisConnectionFactory jedis) {
            return JedisConnector.describe(jedis);
        }
        return null;
    }

    /** Returns "Lettuce" or "Jedis". */
    public String client() {
        return client;
    }

    /** True if the application's code supplies the login, as it does for a cloud's tokens. */
    public boolean providesCredentials() {
        return providesCredentials;
    }

    /** May return null. */
    public String username() {
        return login.getUsername();
    }

    /** May return null. */
    public String password() {
        return login.getPassword().map(String::new).orElse(null);
    }

    /** Returns each configured server as {@code host:port}. */
    public List<String> addresses() {
        return nodes.stream().map(RedisNode::asString).toList();
    }

    /** Returns the keys of the engine's Redis drivers that locate the servers. */
    public Map<String, Object> keys() {
        return Map.copyOf(keys);
    }

    /** Returns the connections for one section of one engine. */
    public RedisHost newHost() {
        RedisConnections host = new RedisConnections(connector.get());
        RedisNode first = nodes.iterator().next();
        host.warmUp(new RedisHost.Endpoint(first.getHost(), first.getPort(), keys.containsKey("master-name"), false,
                "", "", "", ""));
        return host;
    }
}
