// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.nebis.engine.RedisHost;
import java.io.EOFException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import javax.security.auth.login.LoginException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.NestedExceptionUtils;

/**
 * The connections of one Redis store or lock service. None is shared with the application, so its MULTI, its reads
 * from replicas and a full pool do not affect them.
 */
public final class RedisConnections extends RedisHost {
    private static final int MAX_CONNECTING = 64;
    private static final long KEEP_SECONDS = 30;
    /** Reached only with a small share of a CPU; a silent server meets the limits of the connector first. */
    private static final long WARM_UP_SECONDS = 60;
    private static final long USER_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Connector connector;
    private final ExecutorService threads;
    private final AtomicLong lastNumber = new AtomicLong();
    private final Map<Long, RedisStream> streams = new ConcurrentHashMap<>();
    /** Attempts that outlasted their caller. The next caller takes over, so a slow login succeeds in the end. */
    private final Map<Endpoint, CompletableFuture<RedisStream>> late = new ConcurrentHashMap<>();
    private final AtomicLong userCheckedAt = new AtomicLong(System.nanoTime());
    /** The user with which a server last accepted a connection. */
    private volatile String acceptedUser;

    RedisConnections(Connector connector) {
        this.connector = connector;
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        threads = new ThreadPoolExecutor(0, MAX_CONNECTING, KEEP_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(),
                task -> {
                    Thread thread = new Thread(null, task, "nebis-redis-connect", 0, false);
                    thread.setContextClassLoader(loader);
                    thread.setDaemon(true);
                    return thread;
                });
    }

    /** Uses the JDK's sockets, with the section's login. The bundle may be null. */
    public static RedisHost overSockets(SslBundle bundle) {
        return new RedisConnections(new JdkConnector(bundle));
    }

    /** Loads the client's classes, which takes longer than the engine waits. The engine reports any failure later. */
    void warmUp(Endpoint endpoint) {
        start(endpoint).thenAccept(RedisStream::close).exceptionally(failure -> null)
                .completeOnTimeout(null, WARM_UP_SECONDS, TimeUnit.SECONDS).join();
    }

    @Override
    protected long connect(Endpoint endpoint, long timeoutMillis) throws IOException, TimeoutException, LoginException {
        if (endpoint.port() == 0) {
            throw new IllegalArgumentException("a Unix socket needs the native driver; write host:port in `address`");
        }
        CompletableFuture<RedisStream> attempt = late.remove(endpoint);
        if (attempt == null || attempt.isDone() && (attempt.isCompletedExceptionally() || !attempt.join().isOpen())) {
            discard(attempt);
            attempt = start(endpoint);
        }
        RedisStream stream = await(attempt, timeoutMillis);
        if (stream == null) {
            keep(endpoint, attempt);
            throw new TimeoutException();
        }
        long number = lastNumber.incrementAndGet();
        streams.put(number, stream);
        return number;
    }

    private CompletableFuture<RedisStream> start(Endpoint endpoint) {
        try {
            return CompletableFuture.supplyAsync(() -> {
                try {
                    String user = connector.user();
                    RedisStream stream = connector.connect(endpoint);
                    stream.openedWith(endpoint, user);
                    if (!endpoint.sentinel()) {
                        acceptedUser = user;
                    }
                    return stream;
                } catch (IOException | GeneralSecurityException e) {
                    throw new CompletionException(e);
                }
            }, threads);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(new IOException(threads.isShutdown() ? "the engine is closed"
                    : MAX_CONNECTING + " earlier attempts to connect are still waiting"));
        }
    }

    /** Returns null after the timeout. */
    private static RedisStream await(CompletableFuture<RedisStream> attempt, long timeoutMillis)
            throws IOException, LoginException {
        try {
            return attempt.copy().completeOnTimeout(null, timeoutMillis, TimeUnit.MILLISECONDS).join();
        } catch (CompletionException e) {
            for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause()) {
                if (cause instanceof LoginException refusal) {
                    throw refusal;
                }
                if (cause instanceof GeneralSecurityException) {
                    throw new IllegalArgumentException(cause.getMessage(), e);
                }
            }
            throw new IOException(NestedExceptionUtils.getMostSpecificCause(e).toString(), e);
        }
    }

    private void keep(Endpoint endpoint, CompletableFuture<RedisStream> attempt) {
        if (late.putIfAbsent(endpoint, attempt) != null) {
            discard(attempt);
            return;
        }
        CompletableFuture.delayedExecutor(KEEP_SECONDS, TimeUnit.SECONDS, Runnable::run).execute(() -> {
            if (late.remove(endpoint, attempt)) {
                discard(attempt);
            }
        });
    }

    private static void discard(CompletableFuture<RedisStream> attempt) {
        if (attempt != null) {
            attempt.thenAccept(RedisStream::close);
        }
    }

    @Override
    protected void send(long connection, byte[] commands, long timeoutMillis) throws IOException, TimeoutException {
        stream(connection).send(commands, timeoutMillis);
    }

    @Override
    protected byte[] receive(long connection, int capacity, long timeoutMillis) throws IOException {
        RedisStream stream = stream(connection);
        // The engine makes this call before it reuses an idle connection, and opens another one if it fails.
        if (capacity == 1 && timeoutMillis == 0 && hasEarlierUser(stream)) {
            throw new EOFException("the application has a new user");
        }
        return stream.receive(capacity, timeoutMillis);
    }

    /** A connection stays until a server has accepted the new user, which is tried once a second. */
    private boolean hasEarlierUser(RedisStream stream) {
        String user = connector.user();
        if (stream.endpoint().sentinel() || Objects.equals(user, stream.user())) {
            return false;
        }
        if (Objects.equals(user, acceptedUser)) {
            return true;
        }
        long last = userCheckedAt.get();
        long now = System.nanoTime();
        if (now - last > USER_CHECK_NANOS && userCheckedAt.compareAndSet(last, now)) {
            discard(start(stream.endpoint()));
        }
        return false;
    }

    private RedisStream stream(long connection) throws EOFException {
        RedisStream stream = streams.get(connection);
        if (stream == null) {
            throw new EOFException("the engine is closed");
        }
        return stream;
    }

    @Override
    protected void disconnect(long connection) {
        RedisStream stream = streams.remove(connection);
        if (stream != null) {
            stream.close();
        }
    }

    @Override
    public void close() {
        threads.shutdown();
        late.keySet().forEach(endpoint -> discard(late.remove(endpoint)));
        streams.keySet().forEach(this::disconnect);
        connector.close();
    }
}
