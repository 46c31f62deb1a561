// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.jni.NativeEngine;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;

/** At shutdown, waits for running attempts while the beans that they use still work. */
final class EngineDrain implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(EngineDrain.class);
    /** Stops after web servers, listener containers and executors, and before connection factories, which use 0. */
    private static final int PHASE = 1024;
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private final NativeEngine engine;
    private final ApplicationContext context;
    private final Duration timeout;
    private volatile boolean running;
    private volatile boolean closing;

    EngineDrain(NativeEngine engine, NebisSettings settings, ApplicationContext context) {
        this.engine = engine;
        this.context = context;
        this.timeout = parse(settings.get("limits.drain-timeout-millis"));
    }

    /** The engine has accepted the text: milliseconds, {@code 1.5s}, {@code 1m30s} or {@code PT10S}. */
    static Duration parse(String text) {
        if (text == null) {
            return DEFAULT_TIMEOUT;
        }
        if (text.toUpperCase(Locale.ROOT).startsWith("P")) {
            return Duration.parse(text);
        }
        double millis = 0;
        for (Matcher part = Pattern.compile("([\\d.]+)\\s*(ms|s|m|h|)", Pattern.CASE_INSENSITIVE).matcher(text);
                part.find();) {
            millis += Double.parseDouble(part.group(1)) * DurationStyle.SIMPLE.parse("1" + part.group(2)).toMillis();
        }
        return Duration.ofMillis(Math.round(millis));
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
            LOG.warn("Some @Idempotent methods are still running after {} ms. Their records will be recovered when "
                    + "their leases expire. To wait longer, raise {}limits.drain-timeout-millis.",
                    timeout.toMillis(), NebisSettings.PREFIX);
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
