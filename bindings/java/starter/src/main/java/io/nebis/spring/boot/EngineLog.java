// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.connection.StartupErrors;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Forwards the engine's log to the SLF4J logger {@code io.nebis.engine}. */
final class EngineLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("io.nebis.engine");
    private static final long WAIT_MILLIS = 50;
    /** The engine's hint for a held key names a program that the application's team may not have. */
    private static final String SETTLE_HINT = "settle it on the dashboard, or with `nebis records settle`";

    private final NativeEngine engine;
    private final Supplier<String> dashboardUrl;
    private final Thread thread = new Thread(this::run, "nebis-log");
    private volatile boolean closing;

    /** {@code dashboardUrl} gives null while no dashboard is served. */
    EngineLog(NativeEngine engine, Supplier<String> dashboardUrl) {
        this.engine = engine;
        this.dashboardUrl = dashboardUrl;
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            for (String line = engine.nextLog(0); line != null || !closing; line = engine.nextLog(WAIT_MILLIS)) {
                if (line != null) {
                    forward(line);
                }
            }
        } catch (NativeException e) {
            LOG.atLevel(engine.isClosed() ? Level.DEBUG : Level.ERROR).log("The engine's log has ended", e);
        }
    }

    private void forward(String line) {
        Map<String, Object> fields;
        try {
            fields = new LinkedHashMap<>(EngineJson.parseMap(line));
        } catch (IllegalArgumentException e) {
            LOG.warn("{}", line);
            return;
        }
        Level level = switch (String.valueOf(fields.remove("level"))) {
            case "debug" -> Level.DEBUG;
            case "info" -> Level.INFO;
            case "error" -> Level.ERROR;
            default -> Level.WARN;
        };
        fields.remove("ts");
        if ("configuration".equals(fields.get("msg"))) {
            fields.computeIfPresent("detail", (name, detail) -> StartupErrors.withPropertyNames(detail.toString()));
        }
        fields.replace("hint", SETTLE_HINT, whereToSettle());
        StringBuilder text = new StringBuilder(String.valueOf(fields.remove("msg")));
        fields.forEach((name, value) -> text.append(' ').append(name).append('=').append(quoted(value.toString())));
        LOG.atLevel(level).log("{}", text);
    }

    private String whereToSettle() {
        String url = dashboardUrl.get();
        return url != null ? "settle it on the dashboard at " + url
                : "settle it on the dashboard, which " + NebisSettings.PREFIX + EmbeddedDashboard.SWITCH
                        + "=true serves, or with the bean IdempotentOperator";
    }

    /** A value may come from a client, so it must not start a new line or look like another field. */
    private static String quoted(String value) {
        return value.matches("[\\w.:-]+") ? value
                : '"' + value.replaceAll("[\\\\\"]", "\\\\$0").replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ") + '"';
    }

    /** Forwards the lines that are still queued, and stops. */
    @Override
    public void close() {
        closing = true;
        try {
            thread.join(TimeUnit.SECONDS.toMillis(2));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
