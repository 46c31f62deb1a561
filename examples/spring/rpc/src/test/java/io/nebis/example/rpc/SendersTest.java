// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grpc.CallOptions;
import io.nebis.example.rpc.calls.KeysGrpc;
import io.nebis.example.rpc.calls.Note;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.web.CurrentRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.dubbo.rpc.RpcContext;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Runs the cases for callers over gRPC and Dubbo. A small HTTP server turns each of their requests into a call. */
@Tag("rpc")
class SendersTest {
    private static final FrameworkModel CONSUMERS = new FrameworkModel();
    private static final Set<String> OF_HTTP = Set.of("host", "content-length", "content-type", "accept-encoding");
    private static GrpcServer server;
    private static KeyServices.Keys keys;

    /** {@code problem} is null unless the call has failed. */
    private record Outcome(String text, String problem, boolean replayed) { }

    static class Logins implements IdempotentCallerResolver {
        @Override
        public String principal() {
            List<String> names = new ArrayList<>();
            CurrentRequest.get().headers(List.of("X-Login"), (name, value) -> names.add(value));
            return names.isEmpty() ? null : names.get(0);
        }
    }

    @BeforeAll
    static void start() {
        int port = Apps.freePort();
        server = new GrpcServer(List.of(Apps.DUBBO),
                List.of(KeyServices.OverGrpc.class, KeyServices.OverDubbo.class, Exported.class, Logins.class),
                "nebis.idempotent.service=senders", "dubbo.protocol.port=" + port, "logging.level.io.nebis=error");
        keys = Apps.consumer(CONSUMERS, KeyServices.Keys.class, "dubbo://" + Apps.LOOPBACK + ":" + port, Apps.PATIENCE,
                0);
    }

    @AfterAll
    static void stop() {
        CONSUMERS.destroy();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theSharedCasesPass(boolean overGrpc) throws Exception {
        HttpServer bridge = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        ExecutorService threads = Executors.newCachedThreadPool();
        bridge.setExecutor(threads);
        bridge.createContext("/", exchange -> forward(exchange, overGrpc));
        bridge.start();
        try {
            Process cases = new ProcessBuilder("../../../tests/bindings/rpc_sender_cases.py",
                    "" + bridge.getAddress().getPort()).redirectErrorStream(true).start();
            String output = new String(cases.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(cases.waitFor()).as(output).isZero();
        } finally {
            bridge.stop(0);
            threads.shutdown();
        }
    }

    private static void forward(HttpExchange exchange, boolean overGrpc) throws IOException {
        String path = exchange.getRequestURI().getPath().substring(1);
        String route = Map.of("public", "shared", "known", "keyed").getOrDefault(path, path);
        JsonNode body = new ObjectMapper().readTree(exchange.getRequestBody());
        Map<String, String> headers = new HashMap<>();
        exchange.getRequestHeaders().forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT),
                values.get(0)));
        headers.keySet().removeAll(OF_HTTP);
        Note note = Note.newBuilder().setOrder(body.get("order").asString())
                .setText(body.get("note").asString()).build();
        Outcome outcome = overGrpc ? callGrpc(route, note, headers) : callDubbo(route, note, headers);
        if (outcome.replayed()) {
            exchange.getResponseHeaders().set("Idempotency-Replayed", "true");
        }
        exchange.getResponseHeaders().set("Content-Type",
                outcome.problem() == null ? "text/plain" : "application/problem+json");
        byte[] sent = outcome.problem() == null ? outcome.text().getBytes(StandardCharsets.UTF_8)
                : new ObjectMapper().writeValueAsBytes(Map.of("type", outcome.problem(), "detail", outcome.text()));
        exchange.sendResponseHeaders(outcome.problem() == null ? 200 : 409, sent.length);
        try (exchange) {
            exchange.getResponseBody().write(sent);
        }
    }

    private static Outcome callGrpc(String route, Note note, Map<String, String> headers) {
        GrpcServer.Sent sent = server.send(Map.of("content", KeysGrpc.getContentMethod(),
                "shared", KeysGrpc.getSharedMethod(), "order", KeysGrpc.getOrderMethod(),
                "keyed", KeysGrpc.getKeyedMethod()).get(route), note, CallOptions.DEFAULT, headers);
        Throwable failure = catchThrowable(() -> sent.reply().get());
        return failure == null ? new Outcome(sent.outcome(), null, sent.trailer("idempotency-replayed") != null)
                : new Outcome(failure.getMessage(), "urn:nebis:problem:" + sent.trailer("idempotency-status"), false);
    }

    private static Outcome callDubbo(String route, Note note, Map<String, String> headers) {
        headers.forEach(RpcContext.getClientAttachment()::setAttachment);
        try {
            String text = switch (route) {
                case "content" -> keys.content(note.getOrder(), note.getText());
                case "shared" -> keys.shared(note.getOrder(), note.getText());
                case "order" -> keys.order(note.getOrder(), note.getText());
                default -> keys.keyed(note.getOrder(), note.getText());
            };
            return new Outcome(text, null,
                    RpcContext.getClientResponseContext().getAttachment("idempotency-replayed") != null);
        } catch (RuntimeException failure) {
            return new Outcome(failure.getMessage(), failure.getMessage().split(" ")[0], false);
        }
    }
}
