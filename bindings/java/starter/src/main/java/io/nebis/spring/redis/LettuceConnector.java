// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import io.lettuce.core.StaticCredentialsProvider;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.protocol.ProtocolVersion;
import io.nebis.jni.RedisHost.Endpoint;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.security.auth.login.LoginException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Connects with the factory's threads, name resolution, TLS and credentials. It needs its own client, because the
 * factory's resends unanswered commands after a reconnect, and a claim that is sent twice finds itself in progress.
 */
final class LettuceConnector implements Connector {
    private final LettuceClientConfiguration settings;
    private final RedisCredentialsProvider forServers;
    private final RedisCredentialsProvider forSentinels;
    private final RedisClient client;
    private final Set<CompletableFuture<Void>> closing = ConcurrentHashMap.newKeySet();

    private LettuceConnector(LettuceClientConfiguration settings, RedisConfiguration servers) {
        this.settings = settings;
        RedisCredentialsProviderFactory credentials = settings.getRedisCredentialsProviderFactory()
                .orElseGet(FixedCredentials::new);
        forServers = credentials.createCredentialsProvider(servers);
        forSentinels = servers instanceof RedisSentinelConfiguration sentinels
                ? credentials.createSentinelCredentialsProvider(sentinels) : forServers;
        ClientOptions options = settings.getClientOptions().orElseGet(ClientOptions::create);
        client = settings.getClientResources().map(RedisClient::create).orElseGet(RedisClient::create);
        client.setOptions(ClientOptions.builder().autoReconnect(false).protocolVersion(ProtocolVersion.RESP2)
                .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
                .socketOptions(options.getSocketOptions()).sslOptions(options.getSslOptions()).build());
    }

    static ClientFactory describe(LettuceConnectionFactory factory) {
        RedisConfiguration servers = factory.isRedisSentinelAware() ? factory.getSentinelConfiguration()
                : Objects.requireNonNullElse(factory.getClusterConfiguration(), factory.getStandaloneConfiguration());
        LettuceClientConfiguration settings = factory.getClientConfiguration();
        return new ClientFactory("Lettuce", servers, settings.getRedisCredentialsProviderFactory().isPresent(),
                () -> new LettuceConnector(settings, servers));
    }

    @Override
    @SuppressWarnings("deprecation")  // Spring Data Redis has getVerifyMode from 3.4 on
    public RedisStream connect(Endpoint endpoint) throws LoginException {
        RedisURI uri = RedisURI.create(endpoint.host(), endpoint.port());
        uri.setCredentialsProvider(endpoint.sentinel() ? forSentinels : forServers);
        uri.setTimeout(Duration.ofMillis(TIMEOUT_MILLIS));
        uri.setSsl(settings.isUseSsl());
        uri.setStartTls(settings.isStartTls());
        if (ClassUtils.hasMethod(LettuceClientConfiguration.class, "getVerifyMode")) {
            uri.setVerifyPeer(settings.getVerifyMode());
        } else {
            uri.setVerifyPeer(settings.isVerifyPeer());
        }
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
