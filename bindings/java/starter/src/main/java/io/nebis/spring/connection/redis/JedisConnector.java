// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.nebis.engine.RedisHost.Endpoint;
import java.io.IOException;
import java.net.Socket;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.login.LoginException;
import org.springframework.data.redis.connection.RedisConfiguration.WithAuthentication;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.DefaultJedisSocketFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisDataException;

/** Lets Jedis connect and log in as the factory does, outside its pool, and then uses the socket. */
final class JedisConnector implements Connector {
    private final JedisConnectionFactory factory;
    /** By whether it is for the Sentinels. A customizer may start a token service, so it runs once for each login. */
    private final Map<Boolean, Configured> configured = new ConcurrentHashMap<>();

    private record Configured(String user, RedisPassword password, JedisClientConfig config) { }

    private JedisConnector(JedisConnectionFactory factory) {
        this.factory = factory;
    }

    static ClientFactory describe(JedisConnectionFactory factory) {
        return new ClientFactory("Jedis", serversOf(factory), false, () -> new JedisConnector(factory));
    }

    private static WithAuthentication serversOf(JedisConnectionFactory factory) {
        return factory.isRedisSentinelAware() ? factory.getSentinelConfiguration()
                : Objects.requireNonNullElse(factory.getClusterConfiguration(), factory.getStandaloneConfiguration());
    }

    private JedisClientConfig currentConfig(boolean sentinel) {
        WithAuthentication servers = serversOf(factory);
        RedisSentinelConfiguration sentinels = sentinel ? factory.getSentinelConfiguration() : null;
        String user = sentinels != null ? sentinels.getSentinelUsername() : servers.getUsername();
        RedisPassword password = sentinels != null ? sentinels.getSentinelPassword() : servers.getPassword();
        return configured.compute(sentinels != null, (unused, last) ->
                last != null && Objects.equals(last.user(), user) && last.password().equals(password) ? last
                : new Configured(user, password, config(factory.getClientConfiguration(), user, password))).config();
    }

    @SuppressWarnings("deprecation") // the Jedis and Spring Data of Boot 3 lack the successors
    private static JedisClientConfig config(JedisClientConfiguration client, String user, RedisPassword password) {
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder().ssl(client.isUseSsl())
                .user(StringUtils.hasText(user) ? user : null);
        password.map(String::new).ifPresent(config::password);
        client.getSslSocketFactory().ifPresent(config::sslSocketFactory);
        client.getSslParameters().ifPresent(config::sslParameters);
        client.getHostnameVerifier().ifPresent(config::hostnameVerifier);
        client.getCustomizer().ifPresent(customizer -> customizer.customize(config));
        // The engine reads RESP2. Without this method, which older releases lack, Jedis 8 would ask for RESP3.
        Optional.ofNullable(ReflectionUtils.findMethod(config.getClass(), "serverDefaultProtocol"))
                .ifPresent(method -> ReflectionUtils.invokeMethod(method, config));
        return config.protocol(null).database(0).timeoutMillis(TIMEOUT_MILLIS).build();
    }

    @Override
    public String user() {
        return serversOf(factory).getUsername();
    }

    @Override
    public RedisStream connect(Endpoint endpoint) throws IOException, LoginException {
        JedisClientConfig config = currentConfig(endpoint.sentinel());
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
