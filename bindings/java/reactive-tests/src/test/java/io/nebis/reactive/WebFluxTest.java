// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static io.nebis.reactive.App.post;
import static org.assertj.core.api.Assertions.assertThat;

import cn.dev33.satoken.stp.StpUtil;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

class WebFluxTest {
    private final Work work = new Work();
    private final String order = order(work);

    @ParameterizedTest
    @ValueSource(strings = {"/orders", "/plain"})
    void replaysStatusSafeHeadersAndBytes(String path) {
        HttpResponse<String> first = post(path, order);
        HttpResponse<String> second = post(path, "{'count':1, 'id':'" + work.id + "'}");
        assertReplays(first, second);
        assertThat(second.statusCode()).isEqualTo(201);
        assertThat(second.headers().allValues("X-Receipt")).hasSize(1)
                .isEqualTo(first.headers().allValues("X-Receipt"));
        assertThat(first.headers().map()).containsKey("Set-Cookie");
        assertThat(second.headers().map()).doesNotContainKeys("Set-Cookie", "Nebis-Http", "Nebis-Owner");
        post(path, order, "Idempotency-Key", work.id);
        assertThat(post(path, order.replace(":1", ":2"), "Idempotency-Key", work.id).body()).contains("mismatch");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Parse-Form", "Other"})
    void hashesForms(String header) {
        Function<String, HttpResponse<String>> form = fields -> post("/form", "id=" + work.id + fields, header, "yes",
                "Content-Type", "application/x-www-form-urlencoded");
        assertReplays(form.apply("&count=1&_csrf=a"), form.apply("&count=1&_csrf=b"));
        assertThat(form.apply("&count=2").body()).contains("\"count\":2");
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 600_000})
    void hashesUploadsWithoutTheirBoundary(int size) {
        HttpResponse<String> first = upload("a".repeat(size));
        assertReplays(first, upload("a".repeat(size)));
        assertThat(upload("b".repeat(size)).body()).startsWith(size + " ").isNotEqualTo(first.body());
    }

    @Test
    void aMethodMayReadAndWriteItself() {
        assertReplays(post("/raw", order), post("/raw", order));
        assertReplays(post("/raw", ""), post("/raw", ""));
        String large = "x".repeat(17 << 20);
        assertThat(post("/raw", large, "Idempotency-Key", work.id).body()).startsWith(large.length() + " ");
    }

    @Test
    void aLargeResponseIsSentButNotStored() {
        work.body = Mono.just("x".repeat(3 << 20));
        assertThat(post("/orders", order).body().length()).isEqualTo(3 << 20);
        App.until(() -> post("/orders", order).body().contains("done-not-stored"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/orders", "/plain", "/service"})
    void keepsCallersApart(String path) {
        for (String header : List.of("Secured", "Principal", "Tenant-Id", "satoken")) {
            Function<String, String> as = user -> post(path, order, header,
                    "satoken".equals(header) ? StpUtil.createLoginSession(user) : header + user).body();
            assertThat(as.apply("ann")).as(header).isNotEqualTo(as.apply("bob")).isEqualTo(as.apply("ann"));
        }
        assertThat(work.runs).hasValue(8);
        post(path, order, "X-Api-Key", "one");
        assertThat(post(path, order, "X-Api-Key", "two").body()).contains("other-credential");
    }

    @Test
    void authorizesBeforeAReplay() {
        assertReplays(post("/guarded", order, "Secured", "ann"), post("/guarded", order, "Secured", "ann"));
        assertThat(post("/guarded", order, "Secured", "bob").body()).contains("Denied");
        Web.REVOKED.add(work.id);
        assertThat(post("/guarded", order, "Secured", "ann").body()).isEqualTo("revoked");
    }

    @Test
    void aRefusalByAdviceIsNotStored() {
        Web.REVOKED.add(work.id);
        assertThat(post("/guarded", order, "Secured", "ann").body()).isEqualTo("revoked");
        Web.REVOKED.remove(work.id);
        assertReplays(post("/guarded", order, "Secured", "ann"), post("/guarded", order, "Secured", "ann"));
    }

    @Test
    void aHandledFailureIsNotStored() {
        work.body = Mono.error(new IllegalStateException("balance too low"));
        assertThat(post("/orders", order).body()).contains("caught", "balance too low");
        work.body = Mono.just("paid");
        assertThat(post("/orders", order).body()).isEqualTo("paid");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/orders", "/plain", "/service"})
    void workOutlastsItsClient(String path) throws IOException {
        Work slow = Work.pending();
        String body = order(slow).replace('\'', '"');
        int disconnects = Web.DISCONNECTS.get();
        try (Socket client = new Socket("127.0.0.1", App.port())) {
            client.getOutputStream().write(("POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
                    + body.length() + "\r\nUser-Agent: Java-http-client/" + System.getProperty("java.version")
                    + "\r\nContent-Type: application/json\r\n\r\n" + body)
                    .getBytes(StandardCharsets.UTF_8));
            slow.awaitStart();
        }
        App.until(() -> Web.DISCONNECTS.get() > disconnects);
        HttpResponse<String> early = post(path, body);
        assertThat(early.body()).contains("urn:nebis:problem:in-progress");
        assertThat(early.statusCode()).isEqualTo(409);
        assertThat(early.headers().map()).containsKey("Retry-After");
        slow.result.complete("paid");
        App.until(() -> !post(path, body).body().contains("in-progress"));
        assertThat(post(path, body).body()).contains("paid");
        assertThat(slow.runs).hasValue(1);
    }

    @Test
    void waitingDuplicatesHoldNoThread() {
        Work slow = Work.pending();
        int keys = Payments.KEYS.get();
        List<CompletableFuture<HttpResponse<String>>> waiting =
                IntStream.range(0, 50).mapToObj(i -> App.send("/wait", order(slow))).toList();
        App.until(() -> Payments.KEYS.get() >= keys + waiting.size());
        App.until(() -> Thread.getAllStackTraces().values().stream().flatMap(Arrays::stream)
                .noneMatch(frame -> frame.getClassName().matches(
                        "io\\.nebis\\.spring\\.(core|request|attempt|replay|declare|recovery)\\..*")));
        assertThat(post("/orders", order).statusCode()).as("the only event loop is free").isEqualTo(201);
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        slow.result.complete("paid");
        assertThat(waiting).extracting(response -> response.join().body()).containsOnly("paid");
        assertThat(slow.runs).hasValue(1);
    }

    @Test
    void aLateRepeatIsADuplicateUnlessItsWindowHasEnded() {
        post("/click", order);
        post("/bare", order);
        App.until(() -> post("/bare", order).body().contains("urn:nebis:problem:duplicate"));
        App.until(() -> post("/click", order).statusCode() == 200 && work.runs.get() == 3);
    }

    @Test
    void aRetryAsksTheResolver() {
        work.body = Mono.error(new TimeoutException());
        post("/resolved", order);
        assertThat(post("/resolved", order).body()).isEqualTo("found 1");
        assertThat(post("/resolved", order, "X-Api-Key", "unknown").body()).contains("other-credential");
    }

    @Test
    void anOperatorAsksTheResolver(@TempDir Path directory) throws Exception {
        work.body = Mono.error(new TimeoutException());
        post("/resolved", order, "Secured", "ann");
        Path file = Files.writeString(directory.resolve("nebis.yaml"), "nebis: {idempotent: {service: shop, "
                + "datasources: {primary: {driver: postgres, url: '" + App.DATABASE + "'}}}}");
        String id = records(file, "list", "--operation", "resolved", "--status", "unknown", "--json")
                .replaceFirst("(?s).*?\"id\": ?\"(\\w+)\".*", "$1");
        records(file, "ask", id, "--reason", "test", "--yes");
        assertThat(post("/resolved", order, "Secured", "ann").body()).isEqualTo("found 0");
    }

    private static String records(Path file, String... arguments) throws Exception {
        ProcessBuilder command =
                new ProcessBuilder(System.getProperty("nebis.program", "../../../build/dev/bin/nebis"), "records");
        command.command().addAll(List.of(arguments));
        command.command().add("--config=" + file);
        Process process = command.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private static String order(Work work) {
        return "{'id':'" + work.id + "','count':1}";
    }

    private static HttpResponse<String> upload(String content) {
        String boundary = App.unique();
        return post("/upload", "--" + boundary + "\r\nContent-Disposition: form-data; name='file'; filename='a.txt'"
                + "\r\n\r\n" + content + "\r\n--" + boundary + "--\r\n",
                "Content-Type", "multipart/form-data; boundary=" + boundary);
    }

    private static void assertReplays(HttpResponse<String> first, HttpResponse<String> second) {
        assertThat(first.headers().firstValue("Idempotency-Replayed")).isEmpty();
        assertThat(second.body()).isNotEmpty().isEqualTo(first.body());
        assertThat(second.statusCode()).isEqualTo(first.statusCode());
        assertThat(second.headers().allValues("Content-Type")).isEqualTo(first.headers().allValues("Content-Type"));
        assertThat(second.headers().firstValue("Idempotency-Replayed")).as(second.body()).contains("true");
    }
}
