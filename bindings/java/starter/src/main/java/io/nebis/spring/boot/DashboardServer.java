// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.nebis.engine.NativeAdmin;
import io.nebis.engine.foreign.NativeException;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.support.ExchangeThreads;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.SequenceInputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the requests of the JDK's HTTP server to the engine, which has the routes and the access rules. */
final class DashboardServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DashboardServer.class);
    private static final int MAX_BODY_BYTES = 1024 * 1024;
    /** Any request may send this much. The rest of its body waits for a permit, which bounds the memory. */
    private static final int SMALL_BODY_BYTES = 16 * 1024;
    private static final int MAX_LARGE_BODIES = 32;

    private final NativeAdmin admin;
    private final HttpServer server;
    private final ExchangeThreads threads = new ExchangeThreads();
    private final Semaphore largeBodies = new Semaphore(MAX_LARGE_BODIES);

    DashboardServer(NativeAdmin admin, InetSocketAddress address) throws IOException {
        this.admin = admin;
        server = HttpServer.create();
        server.createContext("/", this::serve);
        server.setExecutor(threads);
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
        threads.close();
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
        if (Long.parseLong(length) > MAX_BODY_BYTES) {
            return tooLarge();
        }
        byte[] start = exchange.getRequestBody().readNBytes(SMALL_BODY_BYTES);
        if (start.length < SMALL_BODY_BYTES) {
            return askEngine(exchange, start);
        }
        try {
            largeBodies.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the client was dropped while its body waited");
        }
        try {
            byte[] body = new SequenceInputStream(new ByteArrayInputStream(start), exchange.getRequestBody())
                    .readNBytes(MAX_BODY_BYTES + 1);
            return body.length > MAX_BODY_BYTES ? tooLarge() : askEngine(exchange, body);
        } finally {
            largeBodies.release();
        }
    }

    private Response askEngine(HttpExchange exchange, byte[] body) {
        List<Header> headers = new ArrayList<>();
        exchange.getRequestHeaders().forEach((name, values) ->
                values.forEach(value -> headers.add(new Header(name, value))));
        String peer = exchange.getRemoteAddress().getAddress().getHostAddress().replaceFirst("%.*", "");
        threads.endTransfer();
        try {
            return admin.serveDashboard(exchange.getRequestMethod(), exchange.getRequestURI().toString(), headers, body,
                    peer);
        } catch (NativeException e) {
            LOG.warn("A dashboard request failed: {}", e.getMessage());
            return refusal(503, "unavailable", "the request failed", "see the log of the application");
        } finally {
            threads.startTransfer();
        }
    }

    private static Response tooLarge() {
        return refusal(413, "invalid", "the body is larger than 1 MiB", "send a file in pieces to bulk/uploads");
    }

    private static Response refusal(int status, String code, String detail, String hint) {
        String json = EngineJson.write(Map.of("status", status, "code", code, "detail", detail, "hint", hint));
        return new Response(status,
                List.of(new Header("Content-Type", "application/problem+json"), new Header("Connection", "close")),
                json.getBytes(StandardCharsets.UTF_8));
    }
}
