// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import io.lettuce.core.StaticCredentialsProvider;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.protocol.ProtocolVersion;
import io.nebis.engine.RedisHost.Endpoint;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.security.auth.login.LoginException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Connects with the factory's threads, name resolution, TLS and credentials. It needs its own client, because the
 * factory's resends unanswered commands after a reconnect, and a claim that is sent twice finds itself in progress.
 */
final class LettuceConnector implements Connector {
    private final LettuceConnectionFactory factory;
    private final LettuceClientConfiguration settings;
    private final Supplier<RedisCredentialsProvider> forServers;
    private final Supplier<RedisCredentialsProvider> forSentinels;
    private final RedisClient client;
    private final Set<CompletableFuture<Void>> closing = ConcurrentHashMap.newKeySet();

    private LettuceConnector(LettuceConnectionFactory factory) {
        this.factory = factory;
        settings = factory.getClientConfiguration();
        RedisCredentialsProviderFactory credentials = settings.getRedisCredentialsProviderFactory()
                .orElseGet(FixedCredentials::new);
        // The factory's login is read for each connection. The application's own provider keeps itself current.
        UnaryOperator<Supplier<RedisCredentialsProvider>> kept =
                credentials instanceof FixedCredentials ? UnaryOperator.identity() : SingletonSupplier::of;
        forServers = kept.apply(() -> credentials.createCredentialsProvider(serversOf(factory)));
        forSentinels = kept.apply(() -> serversOf(factory) instanceof RedisSentinelConfiguration sentinels
                ? credentials.createSentinelCredentialsProvider(sentinels) : forServers.get());
        ClientOptions options = settings.getClientOptions().orElseGet(ClientOptions::create);
        client = settings.getClientResources().map(RedisClient::create).orElseGet(RedisClient::create);
        client.setOptions(ClientOptions.builder().autoReconnect(false).protocolVersion(ProtocolVersion.RESP2)
                .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
                .socketOptions(options.getSocketOptions()).sslOptions(options.getSslOptions()).build());
    }

    static ClientFactory describe(LettuceConnectionFactory factory) {
        return new ClientFactory("Lettuce", serversOf(factory),
                factory.getClientConfiguration().getRedisCredentialsProviderFactory().isPresent(),
                () -> new LettuceConnector(factory));
    }

    private static RedisConfiguration serversOf(LettuceConnectionFactory factory) {
        return factory.isRedisSentinelAware() ? factory.getSentinelConfiguration()
                : Objects.requireNonNullElse(factory.getClusterConfiguration(), factory.getStandaloneConfiguration());
    }

    @Override
    public String user() {
        return ((RedisConfiguration.WithAuthentication) serversOf(factory)).getUsername();
    }

    @Override
    public RedisStream connect(Endpoint endpoint) throws LoginException {
        RedisURI uri = RedisURI.create(endpoint.host(), endpoint.port());
        uri.setCredentialsProvider((endpoint.sentinel() ? forSentinels : forServers).get());
        uri.setTimeout(Duration.ofMillis(TIMEOUT_MILLIS));
        uri.setSsl(settings.isUseSsl());
        uri.setStartTls(settings.isStartTls());
        uri.setVerifyPeer(settings.getVerifyMode());
        try {
            return new LettuceStream(client, uri, this::track);
        } catch (RuntimeException e) {
            if (NestedExceptionUtils.getMostSpecificCause(e) instanceof RedisCommandExecutionException refusal) {
                throw new LoginException(refusal.getMessage());
            }
            throw e;
        }
    }

    private void track(CompletableFuture<Void> closed) {
        closing.add(closed);
        closed.whenComplete((nothing, failure) -> closing.remove(closed));
    }

    /** Waits first, because Lettuce logs a warning for each connection that is still closing. */
    @Override
    public void close() {
        CompletableFuture.allOf(closing.toArray(CompletableFuture<?>[]::new)).exceptionally(failure -> null)
                .completeOnTimeout(null, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).join();
        client.shutdown();
    }

    /** Unlike Spring's default, treats an empty user name as none, and allows a user without a password. */
    private static final class FixedCredentials implements RedisCredentialsProviderFactory {
        @Override
        public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration servers) {
            RedisConfiguration.WithAuthentication login = (RedisConfiguration.WithAuthentication) servers;
            return of(login.getUsername(), login.getPassword());
        }

        @Override
        public RedisCredentialsProvider createSentinelCredentialsProvider(RedisSentinelConfiguration sentinels) {
            return of(sentinels.getSentinelUsername(), sentinels.getSentinelPassword());
        }

        private static RedisCredentialsProvider of(String user, RedisPassword password) {
            boolean named = StringUtils.hasText(user);
            char[] secret = password.toOptional().orElse(named ? new char[0] : null);
            return new StaticCredentialsProvider(named ? user : null, secret);
        }
    }
}
