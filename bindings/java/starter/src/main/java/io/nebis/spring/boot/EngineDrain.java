// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.engine.NativeEngine;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;

/** At shutdown, waits for running attempts while the beans that they use still work. */
final class EngineDrain implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(EngineDrain.class);
    /** Stops after web servers, listener containers and executors, and before connection factories, which use 0. */
    private static final int PHASE = 1024;

    private final NativeEngine engine;
    private final ApplicationContext context;
    private final Duration timeout;
    private volatile boolean running;
    private volatile boolean closing;

    EngineDrain(NativeEngine engine, NebisSettings settings, ApplicationContext context) {
        this.engine = engine;
        this.context = context;
        this.timeout = settings.limit("limits.drain-timeout-millis");
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        closing |= event.getApplicationContext() == context;
    }

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
        // A drain cannot be undone, and a context that is only stopped may be started again.
        if (closing && !engine.isClosed() && !engine.drain(timeout.toMillis())) {
            LOG.warn("After {} ms, some @Idempotent methods are still running or have not stored their results. The "
                    + "logger io.nebis.engine names their records. To wait longer, raise "
                    + "{}limits.drain-timeout-millis.", timeout.toMillis(), NebisSettings.PREFIX);
        }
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
