// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.nebis.spring.IdempotentException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;

/** The clients of a running {@link Shop}. A request's answer is {@code done}, or the problem that refuses it. */
final class Clients implements AutoCloseable {
    interface Send {
        String send(String content) throws Exception;
    }

    /** A kind of request. {@code retryAnswers} are the answers that a late retry may get. */
    record Kind(String name, String user, Send client, Set<String> retryAnswers) {
        String send(String prefix) throws Exception {
            Shop.user = user;
            return client.send(content(prefix));
        }

        String content(String prefix) {
            return prefix + " " + name;
        }
    }

    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Pattern PROBLEM = Pattern.compile("urn:nebis:problem:([\\w-]+)");
    private static final int MAX_WAIT_SECONDS = 120;

    private final ApplicationContext shop;
    private final String name;
    private final Server server;
    private final ManagedChannel channel;

    Clients(ApplicationContext shop) throws IOException {
        this.shop = shop;
        name = shop.getEnvironment().getProperty("shop.name");
        server = InProcessServerBuilder.forName(name).addService(shop.getBean(Shop.Stock.class))
                .intercept(shop.getBean("nebisGrpcInterceptor", ServerInterceptor.class)).build().start();
        channel = InProcessChannelBuilder.forName(name).build();
    }

    List<Kind> kinds() {
        // Without a key, only a response that has no time is replayed late.
        Set<String> withoutKey = Set.of("done", "duplicate");
        return List.of(
                new Kind("order of a visitor", null, item -> post("/orders", order(item)), withoutKey),
                new Kind("order of a user", "ann", item -> post("/orders", order(item)), withoutKey),
                new Kind("encrypted order", "ann",
                        item -> post("/secret-orders", Base64.getEncoder().encode(order(item))), withoutKey),
                new Kind("window of a visitor", null, item -> post("/wishes", order(item)), withoutKey),
                new Kind("business key of a user", "ann", this::pay, Set.of("done")),
                new Kind("business key of a job", null, this::pay, Set.of("done")),
                new Kind("message", null, this::publish, Set.of("done")),
                new Kind("remote call of a tenant", null, this::reserve, Set.of("done")));
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private static byte[] order(String item) {
        return ("{\"item\": \"" + item + "\"}").getBytes(UTF_8);
    }

    private String post(String path, byte[] body) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + shop.getEnvironment().getProperty("local.server.port") + path);
        // The default user agent has Java's version, and would make the retry another sender's.
        HttpRequest request = HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.ofByteArray(body))
                .headers("Content-Type", "application/json", "User-Agent", "shop", "Cookie", "session=1").build();
        String answer = HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
        Matcher problem = PROBLEM.matcher(answer);
        return problem.find() ? problem.group(1) : answer;
    }

    private String pay(String order) {
        try {
            return shop.getBean(Shop.Payments.class).pay(order);
        } catch (IdempotentException refusal) {
            return refusal.getProblem();
        }
    }

    /** Returns when the listener has acknowledged the message. */
    private String publish(String order) throws Exception {
        ProducerRecord<String, String> message = new ProducerRecord<>(name, order);
        message.headers().add("message-id", ("id of " + order).getBytes(UTF_8));
        @SuppressWarnings("unchecked")
        KafkaTemplate<String, String> producer = shop.getBean(KafkaTemplate.class);
        long offset = producer.send(message).get().getRecordMetadata().offset();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_WAIT_SECONDS);
        try (Admin admin = Admin.create(shop.getBean(KafkaAdmin.class).getConfigurationProperties())) {
            while (admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get().values().stream()
                    .noneMatch(committed -> committed.offset() > offset)) {
                if (System.nanoTime() > deadline) {
                    return "not acknowledged";
                }
                Thread.sleep(100);
            }
        }
        return "done";
    }

    private String reserve(String product) {
        Metadata headers = new Metadata();
        headers.put(key("idempotency-key"), product.replace(' ', '-'));
        headers.put(key("tenant-id"), "north");
        try {
            HealthGrpc.newBlockingStub(channel).withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .check(HealthCheckRequest.newBuilder().setService(product).build());
            return "done";
        } catch (StatusRuntimeException refusal) {
            String problem = refusal.getTrailers().get(key("idempotency-status"));
            return problem != null ? problem : refusal.toString();
        }
    }

    private static Metadata.Key<String> key(String header) {
        return Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER);
    }
}
