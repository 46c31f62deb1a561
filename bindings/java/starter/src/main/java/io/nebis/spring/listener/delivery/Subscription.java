// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.BrokerMessage;
import io.nebis.engine.NativeConsumer;
import io.nebis.engine.NativeOperation;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.ClassUtils;

/** A topic or queue that one container reads for its protected methods, with its dead-letter queue. */
public abstract class Subscription implements NativeConsumer.DeadLetters {
    /** The limit for each call to a broker. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** The prefix of the headers that a parked copy gets. */
    public static final String ADDED = "nebis-";

    private static final Log LOG = LogFactory.getLog(Subscription.class);
    private static final long ERROR_INTERVAL_MILLIS = 30_000;

    private final BrokerMessage.Broker broker;
    private final String group;
    private final String deadLetter;
    private final Map<NativeOperation, NativeConsumer> consumers = new ConcurrentHashMap<>();
    private final ReadWriteLock turns = new ReentrantReadWriteLock();
    private final Object reviewing = new Object();
    private final ClassLoader loader = ClassUtils.getDefaultClassLoader();
    private volatile long nextErrorMillis;

    public Subscription(BrokerMessage.Broker broker, String group, String deadLetter) {
        this.broker = broker;
        this.group = group;
        this.deadLetter = deadLetter;
    }

    protected abstract Object container();

    /** Returns whether the application or the broker retries and dead-letters failed messages. */
    protected abstract boolean hasOwnErrorHandling();

    /** Returns whether the container rolls back what a failed listener has sent. */
    protected abstract boolean isTransactional();

    /** Returns whether no further method may start. */
    protected abstract boolean isStopping();

    protected abstract void readParked(NativeConsumer.Review review) throws Exception;

    /** Returns the virtual host or namespace, or null if the broker has none. */
    protected String origin() {
        return null;
    }

    /** Closes the connections for parking. They are opened again when needed. */
    protected void disconnect() { }

    final void register(List<ListenerMethod> methods, int flags) {
        Map<String, NativeConsumer> byName = new HashMap<>();
        int own = hasOwnErrorHandling() ? NativeConsumer.OWN_ERROR_HANDLING : 0;
        for (ListenerMethod method : methods) {
            if (method.keyedById() && origin() != null) {
                method.operation().registerOrigin(origin());
            }
            consumers.put(method.operation(), byName.computeIfAbsent(method.operation().name(),
                    name -> method.operation().consumer(broker, group, deadLetter, origin(), flags | own, this)));
        }
    }

    final void start() {
        consumers.values().forEach(NativeConsumer::start);
    }

    final void stop() {
        consumers.values().forEach(NativeConsumer::stop);
        disconnect();
    }

    /** Returns null for a method of another container. */
    final NativeConsumer consumer(ListenerMethod method) {
        return consumers.get(method.operation());
    }

    /** A parked message runs alone, because a listener with one thread need not be thread-safe. */
    final Lock turn(boolean resent) {
        return resent ? turns.writeLock() : turns.readLock();
    }

    public final String deadLetter() {
        return deadLetter;
    }

    @Override
    public final boolean review(NativeConsumer.Review review) {
        Thread.currentThread().setContextClassLoader(loader);
        Thread.currentThread().setName("nebis-parked");
        synchronized (reviewing) {
            try {
                readParked((headers, resend) -> review.removes(headers, () -> resend(resend)));
                return true;
            } catch (Exception | LinkageError e) {
                reportBrokerError("read", e);
                return false;
            }
        }
    }

    final void reportBrokerError(String doing, Throwable failure) {
        if (System.currentTimeMillis() >= nextErrorMillis) {
            nextErrorMillis = System.currentTimeMillis() + ERROR_INTERVAL_MILLIS;
            LOG.error("Nebis cannot " + doing + " '" + deadLetter + "'. Check that it exists, and that the application "
                    + "has the rights that docs/spring/integrations.md lists.", failure);
        }
    }

    private void resend(Runnable resend) {
        try {
            resend.run();
        } catch (RuntimeException | Error e) {
            if (!KeptMessage.causes(e)) {
                LOG.warn("A message from '" + deadLetter + "' could not be handled", e);
            }
        } finally {
            Delivery.CURRENT.remove();
        }
    }

    @Override
    public final String toString() {
        return "'" + group + "'";
    }
}
