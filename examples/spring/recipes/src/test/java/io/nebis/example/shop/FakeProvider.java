// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.nebis.example.shop.webhook.Notice;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Component;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.DynamicPropertyRegistry;
import tools.jackson.databind.ObjectMapper;

/** A payment provider that acts once for each key, and declines the card or payment "blocked". */
@Component
class FakeProvider implements DynamicPropertyRegistrar, AutoCloseable {
    private record Transfer(String kind, long cents) { }

    /** Shared, because any application context may resume an abandoned request. */
    private static final Map<String, Transfer> TRANSFERS = new ConcurrentHashMap<>();

    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    FakeProvider() throws IOException {
        server.createContext("/", this::answer);
        server.start();
    }

    @Override
    public void accept(DynamicPropertyRegistry properties) {
        properties.add("provider.url", () -> "http://127.0.0.1:" + server.getAddress().getPort());
    }

    @Override
    public void close() {
        server.stop(0);
    }

    void clear() {
        TRANSFERS.clear();
    }

    /** Returns the amounts of the "charges" or the "refunds". */
    List<Long> amounts(String kind) {
        return TRANSFERS.values().stream().filter(one -> one.kind().equals(kind)).map(Transfer::cents).toList();
    }

    /** The payment "pay-X" has paid 500 cents for the top-up X. */
    private static void describePayment(HttpExchange exchange, String id) throws IOException {
        byte[] notice = new ObjectMapper().writeValueAsBytes(new Notice(id, "PAID", id.substring(4), 500, 0));
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        exchange.sendResponseHeaders(200, notice.length);
        exchange.getResponseBody().write(notice);
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            String[] path = exchange.getRequestURI().getPath().split("/");
            if ("payments".equals(path[1])) {
                describePayment(exchange, path[2]);
                return;
            }
            if ("blocked".equals(path[2])) {
                exchange.sendResponseHeaders(402, -1);
                return;
            }
            String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
            TRANSFERS.putIfAbsent(key, new Transfer(path[1], Long.parseLong(path[3])));
            byte[] id = ("transfer-" + key).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, id.length);
            exchange.getResponseBody().write(id);
        }
    }
}
