// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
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
    private final List<Long> callbacks = new CopyOnWriteArrayList<>();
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
            NativeLibrary.load();
            Packer options = new Packer(1024).name(file).name(text).names(sets).number(flags);
            bySection.forEach((section, host) -> options.name(section).name(host.kind()));
            return new NativeEngine(Blocking.call(() -> Native.open(options.array(), hosts.toArray(Host[]::new))),
                    hosts);
        } catch (RuntimeException e) {
            hosts.forEach(Host::close);
            throw e;
        }
    }

    /** Returns the library's release. */
    public static String version() {
        NativeLibrary.load();
        return Unpacker.text(Native.version());
    }

    /** Returns the version of the library's C API. */
    public static int apiVersion() {
        NativeLibrary.load();
        return Native.apiVersion();
    }

    /** Registers an operation with settings of the form "key=value". */
    public NativeOperation register(String name, List<String> settings) {
        byte[] packed = new Packer(256).name(name).names(settings).array();
        return new NativeOperation(this, name, useBlocking(engine -> Native.register(engine, packed)));
    }

    /** Registers an operation with a resolver for "on-unknown=ask". A repeated registration needs an equal one. */
    public NativeOperation register(String name, List<String> settings, NativeResolver resolver) {
        byte[] packed = new Packer(256).name(name).names(settings).array();
        return new NativeOperation(this, name, useBlocking(engine -> Native.registerWithResolver(engine, packed,
                resolvers.computeIfAbsent(resolver, Native::createResolver))));
    }

    /** Returns from which code the operations in the store have come, by their names there. */
    public Map<String, String> sources() {
        return Unpacker.text(useBlocking(Native::listSources)).lines().map(line -> line.split("\t", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }

    /** Stores these entries of {@link #sources}. An empty text deletes one. */
    public void noteSources(Map<String, String> sources) {
        byte[] packed = new Packer(256)
                .names(sources.entrySet().stream().map(one -> one.getKey() + "\t" + one.getValue()).toList()).array();
        useBlocking(engine -> {
            Native.noteSources(engine, packed);
            return null;
        });
    }

    /** Refuses new calls and waits for the running ones. Returns false if some remain. */
    public boolean drain(long timeoutMillis) {
        return useBlocking(engine -> Native.drain(engine, timeoutMillis));
    }

    /** Replaces the login with which a section, such as "datasources.primary", opens new connections. Null is empty. */
    public void setLogin(String section, String username, String password) {
        byte[] packed = new Packer(256).name(section).name(username).name(password).array();
        use(engine -> {
            Native.setLogin(engine, packed);
            return null;
        });
    }

    /** Returns the metrics in Prometheus text format. */
    public String metrics() {
        return Unpacker.text(use(Native::metrics));
    }

    /** Returns the last known state as a JSON object. */
    public String health() {
        return Unpacker.text(use(Native::health));
    }

    /** Tries the lock service once, and throws {@link NativeException} if it cannot be used. */
    public void checkLock() {
        useBlocking(engine -> {
            Native.checkLock(engine);
            return null;
        });
    }

    /** Names a data source's database for comparing with {@link NativeRules#location}; empty for other stores. */
    public String storeLocation(String dataSource) {
        byte[] packed = new Packer(64).name(dataSource).array();
        return Unpacker.text(use(engine -> Native.storeLocation(engine, packed)));
    }

    /** Returns the oldest log line as a JSON object, or null after the timeout. */
    public String nextLog(long timeoutMillis) {
        return poll(timeoutMillis, slice -> Native.nextLog(handle, slice));
    }

    /** Returns a transaction id whose ending recovery needs to know, or null after the timeout. */
    public String nextQuestion(long timeoutMillis) {
        return poll(timeoutMillis, slice -> Native.nextQuestion(handle, slice));
    }

    /** Returns the id of a transaction whose record is stored as SUCCESS, or null if none waits. */
    public String nextRecorded() {
        return Unpacker.text(use(Native::nextRecorded));
    }

    /** Answers a question of {@link #nextQuestion}. */
    public void reply(String transactionId, Ending ending) {
        byte[] packed = new Packer(128).name(transactionId).array();
        use(engine -> {
            Native.reply(engine, packed, ending.ordinal());
            return null;
        });
    }

    /** Creates a signed one-time token. The principal and tenant may be null. */
    public String createToken(String operation, String principal, String tenant) {
        byte[] packed = new Packer(128).name(operation).text(principal).text(tenant).array();
        return Unpacker.text(use(engine -> Native.createToken(engine, packed)));
    }

    /** Returns the idempotency key of a valid token. */
    public String verifyToken(String token, String operation, String principal, String tenant) {
        byte[] packed = new Packer(256).text(token).name(operation).text(principal).text(tenant).array();
        return Unpacker.text(use(engine -> Native.verifyToken(engine, packed)));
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
        Native.drain(handle, 0);
        while (users.get() != 0) {
            LockSupport.parkNanos(1_000_000);
        }
        Native.close(handle);
        hosts.forEach(Host::close);
        resolvers.values().forEach(Native::freeResolver);
        callbacks.forEach(Native::freeCallback);
        if (queue != null) {
            queue.close();
        }
    }

    void onAbandoned(long operation, NativeAbandonedCallback callback) {
        useBlocking(unused -> callbacks.add(Native.onAbandoned(operation, callback)));
    }

    void declareValues(long operation, boolean hasValue, NativeValueCheck check) {
        use(unused -> callbacks.add(Native.declareValues(operation, hasValue, check)));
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

    private String poll(long timeoutMillis, LongFunction<byte[]> take) {
        long left = Math.max(timeoutMillis, 0);
        byte[] text;
        do {
            long slice = Math.min(left, SLICE_MILLIS);
            text = useBlocking(engine -> take.apply(slice));
            left -= slice;
        } while (text == null && left > 0 && !Thread.currentThread().isInterrupted());
        return Unpacker.text(text);
    }
}
