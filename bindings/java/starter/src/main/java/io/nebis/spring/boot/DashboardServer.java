// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.nebis.jni.Header;
import io.nebis.jni.NativeAdmin;
import io.nebis.jni.NativeException;
import io.nebis.jni.Response;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the requests of the JDK's HTTP server to the engine, which has the routes and the access rules. */
final class DashboardServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DashboardServer.class);
    private static final int MAX_BODY_BYTES = 1024 * 1024;
    /** The engine serves 32 requests at once. The other threads refuse further ones, and answer probes. */
    private static final int THREADS = 36;
    private static final int MAX_WAITING = 256;
    /** The JDK's server has no time limit, and reads and writes on these threads. */
    private static final int TRANSFER_SECONDS = 30;

    private final NativeAdmin admin;
    private final HttpServer server;
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(THREADS, THREADS, TRANSFER_SECONDS,
            TimeUnit.SECONDS, new LinkedBlockingQueue<>(MAX_WAITING), DashboardServer::daemon);
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, DashboardServer::daemon);
    private final ThreadLocal<TimedExchange> current = new ThreadLocal<>();

    /** Cancelling it interrupts its thread, which closes a connection that is being read or written. */
    private final class TimedExchange extends FutureTask<Void> {
        private Future<?> deadline;

        TimedExchange(Runnable exchange) {
            super(exchange, null);
        }

        @Override
        public void run() {
            current.set(this);
            startClock();
            try {
                super.run();
            } finally {
                stopClock();
                current.remove();
            }
        }

        void startClock() {
            deadline = timer.schedule(() -> cancel(true), TRANSFER_SECONDS, TimeUnit.SECONDS);
        }

        void stopClock() {
            deadline.cancel(false);
        }
    }

    DashboardServer(NativeAdmin admin, InetSocketAddress address) throws IOException {
        this.admin = admin;
        threads.allowCoreThreadTimeOut(true);
        timer.setRemoveOnCancelPolicy(true);
        server = HttpServer.create();
        server.createContext("/", this::serve);
        server.setExecutor(exchange -> threads.execute(new TimedExchange(exchange)));
        try {
            server.bind(address, 0);
        } catch (IOException e) {
            close();
            throw e;
        }
        // The server's thread takes after the one that starts it, and must not keep a batch job from ending.
        CompletableFuture.runAsync(server::start, threads).join();
    }

    int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdown();
        // Running exchanges still use the timer.
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(null, task, "nebis-dashboard", 0, false);
        thread.setDaemon(true);
        return thread;
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Response response = respond(exchange);
            response.headers().forEach(header -> exchange.getResponseHeaders().add(header.name(), header.value()));
            boolean hasBody = response.body().length > 0 && !exchange.getRequestMethod().equals("HEAD");
            exchange.sendResponseHeaders(response.status(), hasBody ? response.body().length : -1);
            if (hasBody) {
                exchange.getResponseBody().write(response.body());
                // Closing the exchange waits for the rest of a refused body before it flushes.
                exchange.getResponseBody().flush();
            }
        }
    }

    private Response respond(HttpExchange exchange) throws IOException {
        // The server has refused a length that is not a number.
        String length = Objects.toString(exchange.getRequestHeaders().getFirst("Content-Length"), "0");
        byte[] body = Long.parseLong(length) > MAX_BODY_BYTES ? null
                : exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
        if (body == null || body.length > MAX_BODY_BYTES) {
            return refusal(413, "invalid", "the body is larger than 1 MiB", "send a file in pieces to bulk/uploads");
        }
        List<Header> headers = new ArrayList<>();
        exchange.getRequestHeaders().forEach((name, values) ->
                values.forEach(value -> headers.add(new Header(name, value))));
        String peer = exchange.getRemoteAddress().getAddress().getHostAddress().replaceFirst("%.*", "");
        current.get().stopClock();
        try {
            return admin.serveDashboard(exchange.getRequestMethod(), exchange.getRequestURI().toString(), headers, body,
                    peer);
        } catch (NativeException e) {
            LOG.warn("A dashboard request failed: {}", e.getMessage());
            return refusal(503, "unavailable", "the request failed", "see the log of the application");
        } finally {
            current.get().startClock();
        }
    }

    private static Response refusal(int status, String code, String detail, String hint) {
        String json = EngineJson.write(Map.of("status", status, "code", code, "detail", detail, "hint", hint));
        return new Response(status,
                List.of(new Header("Content-Type", "application/problem+json"), new Header("Connection", "close")),
                json.getBytes(StandardCharsets.UTF_8));
    }
}
