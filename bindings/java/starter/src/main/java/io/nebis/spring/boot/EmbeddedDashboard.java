// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.engine.NativeAdmin;
import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.connection.StartupErrors;
import io.nebis.spring.support.NebisStartupException;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.ClassUtils;

/** Serves the dashboard while the application runs, if {@code dashboard.embedded} is set. */
final class EmbeddedDashboard implements SmartLifecycle, DisposableBean {
    static final String SWITCH = "dashboard.embedded";

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedDashboard.class);
    private static final String LISTEN = "dashboard.listen";
    private static final Pattern ADDRESS = Pattern.compile("(?:(\\[[^]]+]|[^:\\s]*):)?(\\d{1,5})");
    private static final int MAX_PORT = 65_535;
    /** Stops just before {@link EngineDrain}. */
    private static final int PHASE = 1025;

    private final NativeAdmin admin;
    private final NebisSettings settings;
    private DashboardServer server;
    private volatile String url;

    EmbeddedDashboard(NativeEngine engine, NebisSettings settings) {
        admin = new NativeAdmin(engine);
        this.settings = settings;
    }

    /** Returns null while it is not served. */
    String url() {
        return url;
    }

    @Override
    public boolean isAutoStartup() {
        // The engine has refused every value that is not a boolean.
        return Objects.toString(settings.get(SWITCH), "").strip().matches("(?i)true|yes|on");
    }

    @Override
    public synchronized void start() {
        if (server != null || !isAutoStartup()) {
            return;
        }
        if (!ClassUtils.isPresent("com.sun.net.httpserver.HttpServer", getClass().getClassLoader())) {
            throw new NebisStartupException("Nebis cannot serve its dashboard: this Java runtime has no HTTP server.",
                    "Add the module jdk.httpserver, or remove " + settings.origin(SWITCH) + ".");
        }
        String listen = Objects.toString(settings.get(LISTEN), "127.0.0.1:8081").strip();
        InetSocketAddress address = parse(listen);
        try {
            String basePath = admin.openDashboard(address.getAddress().isLoopbackAddress());
            server = new DashboardServer(admin, address);
            String host = address.getAddress().getHostAddress();
            url = "http://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + server.port() + basePath + "/";
        } catch (NativeException e) {
            throw new NebisStartupException("Nebis cannot serve its dashboard: " + StartupErrors.problem(e, settings),
                    "Correct the properties under " + NebisSettings.PREFIX + "dashboard.");
        } catch (IOException e) {
            throw new NebisStartupException("Nebis cannot serve its dashboard on " + listen + ": " + e.getMessage(),
                    "Choose another address in " + settings.origin(LISTEN) + "; port 0 takes any free port.");
        }
        LOG.info("The Nebis dashboard is listening on {}", url);
        String link = admin.dashboardLink(url);
        if (!link.equals(url)) {
            // System.err may have been redirected to the log.
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8)
                    .println("Open the Nebis dashboard: " + link);
        }
    }

    /** As for {@code nebis dashboard}, ":port" means all interfaces, and "port" means loopback. */
    private InetSocketAddress parse(String listen) {
        Matcher parts = ADDRESS.matcher(listen);
        if (parts.matches() && Integer.parseInt(parts.group(2)) <= MAX_PORT) {
            String host = Objects.requireNonNullElse(parts.group(1), "127.0.0.1");
            InetSocketAddress address =
                    new InetSocketAddress(host.isEmpty() ? "0.0.0.0" : host, Integer.parseInt(parts.group(2)));
            if (!address.isUnresolved()) {
                return address;
            }
        }
        throw new NebisStartupException(settings.origin(LISTEN) + " is not a known host with a port.",
                "Write host:port, [v6]:port, or :port for all interfaces.");
    }

    @Override
    public synchronized void stop() {
        if (server != null) {
            server.close();
            server = null;
            url = null;
        }
    }

    /** A context whose start has failed may not stop its beans. */
    @Override
    public void destroy() {
        stop();
    }

    @Override
    public boolean isRunning() {
        return url != null;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
