// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Blocking;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.engine.foreign.Struct;
import io.nebis.engine.foreign.Type;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** An engine of the C API. It is thread-safe. After {@link #close}, methods fail with {@link Status#UNAVAILABLE}. */
public final class NativeEngine implements AutoCloseable {
    /** A flag of {@link #open}: do not read the environment's NEBIS__ variables. */
    public static final int IGNORE_ENVIRONMENT = 1;
    /** A flag of {@link #open}: keep log lines for {@link #nextLog} instead of writing them to stderr. */
    public static final int QUEUE_LOG = 2;

    /** Long waits are cut into slices of this length, so that they do not delay {@link #close}. */
    private static final long SLICE_MILLIS = 200;

    private final long handle;
    private final List<Host> hosts;
    private final AtomicInteger users = new AtomicInteger();
    private final Map<NativeResolver, Long> resolvers = new ConcurrentHashMap<>();
    private final Callbacks callbacks = new Callbacks();
    /** Guards the creation of {@code queue}. */
    private final Object queueLock = new Object();
    private volatile ReadyQueue queue;
    private volatile boolean closed;

    private NativeEngine(long handle, List<Host> hosts) {
        this.handle = handle;
        this.hosts = hosts;
    }

    /**
     * Loads the library, opens an engine and checks its store.
     *
     * @param file the configuration file, or null
     * @param text without a file: its YAML or JSON text, or null for the defaults
     * @param sets overrides of the form "a.b=c"
     */
    public static NativeEngine open(String file, String text, List<String> sets, int flags) {
        return open(file, text, sets, flags, Map.of());
    }

    /**
     * Opens an engine that uses the application's connections for some sections, such as "datasources.primary". It
     * closes the hosts when it closes or cannot be opened.
     */
    public static NativeEngine open(String file, String text, List<String> sets, int flags,
                                    Map<String, ? extends Host> bySection) {
        List<Host> hosts = List.copyOf(bySection.values());
        try {
            return new NativeEngine(Blocking.call(() -> {
                try (Memory memory = new Memory()) {
                    Struct options = memory.struct(Layout.OPTIONS).set("file", file).set("text", text)
                            .set("sets", sets).set("flags", flags);
                    return Api.OPEN_WITH_HOSTS.check(options, memory.list(Type.POINTER,
                            bySection.entrySet().stream().map(one -> one.getValue().describe(one.getKey())).toList()));
                }
            }), hosts);
        } catch (RuntimeException e) {
            hosts.forEach(Host::close);
            throw e;
        }
    }

    /** Returns the library's release. */
    public static String version() {
        return Memory.name(Api.VERSION.call());
    }

    /** Returns the version of the library's C API. */
    public static int apiVersion() {
        return (int) Api.API_VERSION.call();
    }

    /** Registers an operation with settings of the form "key=value". */
    public NativeOperation register(String name, List<String> settings) {
        return new NativeOperation(this, name, useBlocking(engine -> Api.REGISTER.check(engine, name, settings)));
    }

    /** Registers an operation with a resolver for "on-unknown=ask". A repeated registration needs an equal one. */
    public NativeOperation register(String name, List<String> settings, NativeResolver resolver) {
        return new NativeOperation(this, name, useBlocking(engine -> Api.REGISTER_WITH_RESOLVER.check(engine, name,
                settings, resolvers.computeIfAbsent(resolver, one -> one.addTo(callbacks)), null)));
    }

    /** Returns from which code the operations in the store have come, by their names there. */
    public Map<String, String> sources() {
        return useBlocking(Api.LIST_SOURCES::text).lines().map(line -> line.split("\t", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }

    /** Stores these entries of {@link #sources}. An empty text deletes one. */
    public void noteSources(Map<String, String> sources) {
        List<String> lines = sources.entrySet().stream().map(one -> one.getKey() + "\t" + one.getValue()).toList();
        useBlocking(engine -> Api.NOTE_SOURCES.check(engine, lines));
    }

    /** Refuses new calls and waits for the running ones. Returns false if some remain. */
    public boolean drain(long timeoutMillis) {
        return useBlocking(engine -> Api.DRAIN.call(engine, timeoutMillis) == Status.OK.ordinal());
    }

    /** Replaces the login with which a section, such as "datasources.primary", opens new connections. Null is empty. */
    public void setLogin(String section, String username, String password) {
        use(engine -> Api.SET_LOGIN.check(engine, section, username, password));
    }

    /** Returns the metrics in Prometheus text format. */
    public String metrics() {
        return use(Api.METRICS::text);
    }

    /** Returns the last known state as a JSON object. */
    public String health() {
        return use(Api.HEALTH::text);
    }

    /** Tries the lock service once, and throws {@link NativeException} if it cannot be used. */
    public void checkLock() {
        useBlocking(Api.CHECK_LOCK::check);
    }

    /** Names a data source's database for comparing with {@link NativeRules#location}; empty for other stores. */
    public String storeLocation(String dataSource) {
        return use(engine -> Api.STORE_LOCATION.text(engine, dataSource));
    }

    /** Returns the oldest log line as a JSON object, or null after the timeout. */
    public String nextLog(long timeoutMillis) {
        return poll(Api.NEXT_LOG, timeoutMillis);
    }

    /** Returns a transaction id whose ending recovery needs to know, or null after the timeout. */
    public String nextQuestion(long timeoutMillis) {
        return poll(Api.NEXT_QUESTION, timeoutMillis);
    }

    /** Returns the id of a transaction whose record is stored as SUCCESS, or null if none waits. */
    public String nextRecorded() {
        return use(Api.NEXT_RECORDED::text);
    }

    /** Answers a question of {@link #nextQuestion}. */
    public void reply(String transactionId, Ending ending) {
        use(engine -> Api.REPLY.check(engine, transactionId, ending));
    }

    /** Creates a signed one-time token. The principal and tenant may be null. */
    public String createToken(String operation, String principal, String tenant) {
        return use(engine -> Api.CREATE_TOKEN.text(engine, operation, principal, tenant));
    }

    /** Returns the idempotency key of a valid token. */
    public String verifyToken(String token, String operation, String principal, String tenant) {
        return use(engine -> Api.VERIFY_TOKEN.text(engine, token, operation, principal, tenant));
    }

    /** Returns whether {@link #close} has been called. */
    public boolean isClosed() {
        return closed;
    }

    /** Waits for threads that are inside the engine, then drains and frees it. Open calls stay valid. */
    @Override
    public void close() {
        Blocking.run(this::drainAndFree);
    }

    private synchronized void drainAndFree() {
        if (closed) {
            return;
        }
        closed = true;
        Api.DRAIN.call(handle, 0);
        while (users.get() != 0) {
            LockSupport.parkNanos(1_000_000);
        }
        Api.CLOSE.call(handle);
        hosts.forEach(Host::close);
        callbacks.close();
        if (queue != null) {
            queue.close();
        }
    }

    /** Call it inside {@link #use}. */
    Callbacks callbacks() {
        return callbacks;
    }

    /** Call it inside {@link #use}. */
    ReadyQueue queue() {
        synchronized (queueLock) {
            if (queue == null) {
                queue = new ReadyQueue();
            }
            return queue;
        }
    }

    /** Keeps the engine and its operations from being freed until {@link #leave}. */
    private void enter() {
        users.incrementAndGet();
        if (closed) {
            leave();
            throw new NativeException(Status.UNAVAILABLE, "closed", "the Nebis engine is closed");
        }
    }

    private void leave() {
        users.decrementAndGet();
    }

    <T> T use(LongFunction<T> function) {
        enter();
        try {
            return function.apply(handle);
        } finally {
            leave();
        }
    }

    /** Like {@link #use}, for a function that may wait. */
    <T> T useBlocking(LongFunction<T> function) {
        return Blocking.call(() -> use(function));
    }

    private String poll(Api take, long timeoutMillis) {
        long left = Math.max(timeoutMillis, 0);
        String text;
        do {
            long slice = Math.min(left, SLICE_MILLIS);
            text = useBlocking(engine -> take.text(engine, slice));
            left -= slice;
        } while (text == null && left > 0 && !Thread.currentThread().isInterrupted());
        return text;
    }
}
