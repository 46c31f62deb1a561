// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.NativeConsumer;
import io.nebis.spring.support.Causes;
import io.nebis.spring.support.NebisStartupException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.util.ClassUtils;

/** Connects the protected listener methods to the containers that call them, and runs their background threads. */
public final class Subscriptions implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    private static final Log LOG = LogFactory.getLog(Subscriptions.class);
    /** Starts before the containers. Stops after them, and before the engine drains. */
    private static final int PHASE = 2048;

    private final ApplicationContext context;
    private final Redelivery.OnUnknown onUnknown;
    private final boolean pauseOnOutage;
    private final Duration shutdownTimeout;
    private final List<ListenerMethod> methods = new CopyOnWriteArrayList<>();
    private final List<Subscription> all = new CopyOnWriteArrayList<>();
    private final List<Runnable> beforeClose = new CopyOnWriteArrayList<>();
    private final HeldCalls heldCalls = new HeldCalls();
    private final AtomicBoolean warnedOfRepeat = new AtomicBoolean();
    private volatile boolean running;
    private volatile boolean closing;

    public Subscriptions(ApplicationContext context) {
        this.context = context;
        Binder binder = Binder.get(context.getEnvironment());
        onUnknown = binder.bind("nebis.listeners.on-unknown", Redelivery.OnUnknown.class)
                .orElse(Redelivery.OnUnknown.PARK);
        pauseOnOutage = binder.bind("nebis.listeners.pause-on-outage", Boolean.class).orElse(true);
        shutdownTimeout = binder.bind("spring.lifecycle.timeout-per-shutdown-phase", Duration.class)
                .orElse(Duration.ofSeconds(30));
    }

    /** The starter calls this for each protected listener method. */
    public void add(ListenerMethod method) {
        methods.add(method);
    }

    public List<ListenerMethod> methodsOf(Object bean) {
        Class<?> type = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
        return methods.stream().filter(method -> method.targetClass() == type).toList();
    }

    public <T extends Subscription> T open(T subscription, List<ListenerMethod> called) {
        subscription.register(called, consumerFlags());
        all.add(subscription);
        if (running) {
            subscription.start();
        }
        return subscription;
    }

    /** An application may replace its containers any number of times, and each subscription has a thread. */
    public void closeUnregistered(Class<? extends Subscription> kind, List<?> registered) {
        List<Subscription> gone = all.stream()
                .filter(one -> kind.isInstance(one) && !registered.contains(one.container()) && !one.isRunning())
                .toList();
        all.removeAll(gone);
        gone.forEach(Subscription::stop);
    }

    /** Throws unless each method names its key, because Nebis cannot see the ids of this container's messages. */
    public static void requireNamedKeys(List<ListenerMethod> called, String reason) {
        List<String> keyless = called.stream()
                .filter(one -> one.keyedById() && !ListenerMethod.declaresContentKey(one.operation()))
                .map(one -> one.targetClass().getName() + "." + one.method().getName() + "()").toList();
        if (!keyless.isEmpty()) {
            throw new NebisStartupException("@Idempotent cannot protect " + String.join(", ", keyless) + ": " + reason
                    + ", and it names no key, so a second message with equal content would be dropped.",
                    "Annotate a method that handles one message, and set keyExpression or keyFromHeader to an id that "
                            + "the producer gives to each event.");
        }
    }

    public HeldCalls heldCalls() {
        return heldCalls;
    }

    public Redelivery redeliveryOf(Throwable failure) {
        return Redelivery.of(failure, onUnknown);
    }

    /** The listener is about to be called again for this failure. Warns once if it is not protected itself. */
    public void repeatsListenerAfter(Throwable failure) {
        if (!warnedOfRepeat.get() && !KeptMessage.causes(failure) && !hasLeftProtectedListener(failure)
                && !warnedOfRepeat.getAndSet(true)) {
            LOG.warn("A listener gets its message again, because a protected method has no answer yet. What the "
                    + "listener does outside that method is repeated. Put @Idempotent on a listener of single "
                    + "messages.");
        }
    }

    /** An error handler gets only the exception. A listener's proxy has a name that begins with that of its class. */
    private boolean hasLeftProtectedListener(Throwable failure) {
        return Causes.of(failure).flatMap(cause -> Stream.of(cause.getStackTrace())).anyMatch(frame -> methods.stream()
                .anyMatch(one -> frame.getMethodName().equals(one.method().getName())
                        && frame.getClassName().startsWith(one.targetClass().getName())));
    }

    /** Containers interrupt a method after a few seconds, which makes its outcome unknown. This gives them longer. */
    public void extendShutdown(long ownMillis, LongConsumer setMillis) {
        beforeClose.add(() -> setMillis.accept(Math.max(ownMillis, shutdownTimeout.toMillis())));
    }

    public boolean isClosing() {
        return closing;
    }

    private int consumerFlags() {
        return (onUnknown == Redelivery.OnUnknown.PARK ? NativeConsumer.PARK_UNKNOWN : 0)
                | (pauseOnOutage ? NativeConsumer.PAUSE_ON_OUTAGE : 0);
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext() == context) {
            beforeClose.forEach(Runnable::run);
            closing = true;
        }
    }

    @Override
    public void start() {
        running = true;
        all.forEach(Subscription::start);
    }

    @Override
    public void stop() {
        running = false;
        all.forEach(Subscription::stop);
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
