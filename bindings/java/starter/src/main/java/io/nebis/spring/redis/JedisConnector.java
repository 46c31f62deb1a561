// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.redis;

import io.nebis.jni.RedisHost.Endpoint;
import java.io.IOException;
import java.net.Socket;
import java.util.Objects;
import javax.security.auth.login.LoginException;
import org.springframework.data.redis.connection.RedisConfiguration.WithAuthentication;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.DefaultJedisSocketFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisDataException;

/** Lets Jedis connect and log in as the factory does, outside its pool, and then uses the socket. */
final class JedisConnector implements Connector {
    private final JedisClientConfig forServers;
    private final JedisClientConfig forSentinels;

    private JedisConnector(JedisClientConfiguration client, WithAuthentication servers) {
        forServers = config(client, servers.getUsername(), servers.getPassword());
        forSentinels = servers instanceof RedisSentinelConfiguration sentinels
                ? config(client, sentinels.getSentinelUsername(), sentinels.getSentinelPassword()) : forServers;
    }

    static ClientFactory describe(JedisConnectionFactory factory) {
        WithAuthentication servers = factory.isRedisSentinelAware() ? factory.getSentinelConfiguration()
                : Objects.requireNonNullElse(factory.getClusterConfiguration(), factory.getStandaloneConfiguration());
        return new ClientFactory("Jedis", servers, false,
                () -> new JedisConnector(factory.getClientConfiguration(), servers));
    }

    private static JedisClientConfig config(JedisClientConfiguration client, String user, RedisPassword password) {
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder().ssl(client.isUseSsl())
                .user(StringUtils.hasText(user) ? user : null);
        password.map(String::new).ifPresent(config::password);
        client.getSslSocketFactory().ifPresent(config::sslSocketFactory);
        client.getSslParameters().ifPresent(config::sslParameters);
        client.getHostnameVerifier().ifPresent(config::hostnameVerifier);
        // Spring Data Redis has the customizer from 3.4 on.
        if (ClassUtils.hasMethod(JedisClientConfiguration.class, "getCustomizer")
                && client.getCustomizer().isPresent()) {
            client.getCustomizer().get().customize(config);
        }
        return config.protocol(null).database(0).timeoutMillis(TIMEOUT_MILLIS).build();
    }

    @Override
    public RedisStream connect(Endpoint endpoint) throws IOException, LoginException {
        JedisClientConfig config = endpoint.sentinel() ? forSentinels : forServers;
        Socket socket = new DefaultJedisSocketFactory(new HostAndPort(endpoint.host(), endpoint.port()), config)
                .createSocket();
        try {
            new Connection(() -> socket, config).ping();
            return SocketStream.start(socket);
        } catch (IOException | RuntimeException e) {
            socket.close();
            if (e instanceof JedisDataException) {
                throw new LoginException(e.getMessage());
            }
            throw e;
        }
    }
}
