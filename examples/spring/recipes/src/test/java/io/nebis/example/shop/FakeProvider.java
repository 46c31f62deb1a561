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
import org.springframework.web.util.UriComponentsBuilder;
import tools.jackson.databind.ObjectMapper;

/**
 * A stand-in for Stripe that acts once for each key. It declines the card or payment "blocked". It charges "slow" and
 * "lossy", but never answers the first call for "slow", and drops two replies for "lossy".
 */
@Component
class FakeProvider implements DynamicPropertyRegistrar, AutoCloseable {
    private record Transfer(String kind, long cents) { }

    /** Shared, because any application context may resume an abandoned request. */
    private static final Map<String, Transfer> TRANSFERS = new ConcurrentHashMap<>();

    private final Map<String, Integer> calls = new ConcurrentHashMap<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    FakeProvider() throws IOException {
        server.createContext("/", this::answer);
        server.start();
    }

    @Override
    public void accept(DynamicPropertyRegistry properties) {
        properties.add("provider.url", this::url);
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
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

    private static void reply(HttpExchange exchange, int status, Object body) throws IOException {
        try (exchange) {
            byte[] json = new ObjectMapper().writeValueAsBytes(body);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(status, json.length);
            exchange.getResponseBody().write(json);
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        String[] path = exchange.getRequestURI().getPath().split("/");
        if ("payments".equals(path[1])) { // the payment "pay-X" has paid 500 cents for the top-up X
            reply(exchange, 200, new Notice(path[2], "PAID", path[2].substring(4), 500, 0));
            return;
        }
        Map<String, String> form = UriComponentsBuilder.newInstance()
                .query(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8)).build()
                .getQueryParams().toSingleValueMap();
        boolean isRefund = "refunds".equals(path[2]);
        String source = form.get(isRefund ? "payment_intent" : "payment_method");
        if ("blocked".equals(source)) {
            reply(exchange, 402, Map.of("error", Map.of("type", "card_error", "message", "Your card was declined.")));
            return;
        }
        String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
        TRANSFERS.putIfAbsent(key, new Transfer(isRefund ? "refunds" : "charges", Long.parseLong(form.get("amount"))));
        int call = calls.merge(key, 1, Integer::sum);
        if ("lossy".equals(source) && call <= 2) {
            exchange.close();
        } else if (!"slow".equals(source) || call > 1) {
            reply(exchange, 200, Map.of("id", "transfer-" + key, "object", isRefund ? "refund" : "payment_intent"));
        }
    }
}
