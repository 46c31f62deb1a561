// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentKey;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.IdempotentTokenService;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.replay.DuplicateValues;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.servlet.autoconfigure.MultipartAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.validation.autoconfigure.ValidationAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.validation.BindingResult;
import org.springframework.validation.annotation.Validated;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;
import tools.jackson.databind.ObjectMapper;

/** The controllers of the original design, and others, on a real server. */
class ControllerTest {
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static final Semaphore ENTERED = new Semaphore(0);
    private static final Semaphore MAY_LEAVE = new Semaphore(0);
    private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static ConfigurableApplicationContext context;

    record OrderCreateRequest(@NotNull String item, Long clientRequestTime) { }

    record PayRequest(Long orderId, Long userId, BigDecimal amount) { }

    record OrderVO(int id, String item) { }

    record Upload(String title, MultipartFile file) { }

    static class BizException extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final int code;

        BizException(int code, String message) {
            super(message);
            this.code = code;
        }
    }

    @ImportAutoConfiguration({TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
        WebMvcAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class, MultipartAutoConfiguration.class,
        ValidationAutoConfiguration.class})
    static class Web {
        @Bean
        IdempotentKeyGenerator bizSeqNo() {
            return invocation -> invocation.header("bizSeqNo");
        }
    }

    @RestController
    static class Orders {
        @Autowired
        private IdempotentTokenService idempotentTokenService;

        @PostMapping("/order/create")
        @Idempotent(bizType = "createOrder")
        public R<OrderVO> createOrder(@RequestBody @Validated OrderCreateRequest request) {
            return order(request.item());
        }

        @PostMapping("/order/pay")
        @Idempotent(bizType = "payOrder", scope = "caller")
        public R<OrderVO> payOrder(@RequestBody @Validated PayRequest request, @IdempotentKey("orderId") Long orderId) {
            return order("paid");
        }

        @PostMapping("/order/pay-by-expression")
        @Idempotent(bizType = "payByExpression", keyExpression = "#request.orderId + ':' + #request.userId",
                scope = "caller")
        public R<OrderVO> payByExpression(@RequestBody @Validated PayRequest request) {
            return order("paid");
        }

        @GetMapping("/order/token")
        public R<String> getToken() {
            return R.ok(idempotentTokenService.createToken());
        }

        @PostMapping("/order/create-by-token")
        @Idempotent(bizType = "createByToken", keyFromHeader = "X-Idempotent-Token")
        public R<OrderVO> createByToken(@RequestBody @Validated OrderCreateRequest request) {
            return order(request.item());
        }

        @PostMapping("/legacy")
        @Idempotent(bizType = "legacy")
        public R<OrderVO> legacy(@RequestBody OrderCreateRequest request) {
            return order(request.item());
        }

        @PostMapping("/bare")
        @Idempotent
        public void bare(@RequestBody OrderCreateRequest request, BindingResult errors, HttpServletRequest servlet,
                         @RequestHeader Map<String, String> headers) {
            order(request.item());
        }

        @PostMapping("/entity")
        @Idempotent(keyFromHeader = "Idempotency-Key")
        public ResponseEntity<?> entity(@RequestParam int status) {
            return ResponseEntity.status(status).header("Location", "/order/7").header("Set-Cookie", "session=secret")
                    .header("Authorization", "Bearer secret").header("X-Auth-Token", "secret").header("X-Shop", "7")
                    .body(order("tea"));
        }

        @PostMapping("/upload")
        @Idempotent(keyFromHeader = "Idempotency-Key")
        public CompletableFuture<R<OrderVO>> upload(@ModelAttribute Upload form) throws IOException {
            String content = new String(form.file().getBytes(), StandardCharsets.UTF_8);
            return CompletableFuture.supplyAsync(() -> order(content));
        }

        @PostMapping("/refuse")
        @Idempotent(finalExceptions = BizException.class)
        public R<OrderVO> refuse(@RequestParam String how) {
            RUNS.incrementAndGet();
            throw switch (how) {
                case "biz" -> new BizException(4711, "余额不足");
                case "rejected" -> new RejectedException(402, "no funds");
                default -> new NotExecutedException("try later");
            };
        }

        @PostMapping("/slow/throw")
        @Idempotent
        public R<OrderVO> slowThrow() {
            return slowOrder();
        }

        @PostMapping("/slow/return")
        @Idempotent(duplicateHandler = "return")
        public R<OrderVO> slowReturn() {
            return slowOrder();
        }

        @PostMapping("/slow/plain")
        @Idempotent(duplicateHandler = "return")
        public OrderVO slowPlain() {
            return slowOrder().getData();
        }

        @PostMapping("/slow/created")
        @ResponseStatus(HttpStatus.CREATED)
        @Idempotent(duplicateHandler = "return")
        public void slowCreated() {
            slowOrder();
        }

        @ExceptionHandler
        public R<Integer> handle(BizException failure) {
            return R.failed(failure.code + " " + failure.getMessage());
        }

        private static R<OrderVO> slowOrder() {
            ENTERED.release();
            MAY_LEAVE.acquireUninterruptibly();
            return order("slow");
        }

        private static R<OrderVO> order(String item) {
            return R.ok(new OrderVO(RUNS.incrementAndGet(), item));
        }
    }

    @BeforeAll
    static void start() {
        context = Contexts.inMemory(Web.class, Orders.class).web(WebApplicationType.SERVLET).properties("server.port=0",
                "server.address=127.0.0.1", "nebis.idempotent.http.unbound-names=X-Try",
                "forgeadmin.idempotent.operations.legacy.key-generator=bizSeqNo").run();
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @BeforeEach
    void resetRuns() {
        RUNS.set(0);
    }

    @Test
    void theArgumentsAreTheKeyWithoutTheClientsTime() {
        var first = post("/order/create", "{'item':'茶🍵','clientRequestTime':1}");
        assertReplays(first, post("/order/create", "{'clientRequestTime':2, 'item':'茶🍵'}"));
        assertThat(post("/order/create", "{'item':'jam'}").body()).contains("\"id\":2");
        assertThat(post("/order/create", "{}").statusCode()).isEqualTo(400);
    }

    @Test
    void theStandardHeaderGoesBeforeTheArguments() {
        var first = post("/order/create", "{'item':'pot'}", "Idempotency-Key", "a");
        assertReplays(first, post("/order/create", "{'item':'pot'}", "idempotency-key", "\"a\""));
        assertThat(post("/order/create", "{'item':'pot'}", "Idempotency-Key", "b").body()).contains("\"id\":2");
        assertAnswer(400, "key-invalid",
                post("/order/create", "{'item':'pot'}", "Idempotency-Key", "a", "Idempotency-Key", "b"));
    }

    @Test
    void aParameterIsTheKey() {
        var first = post("/order/pay?orderId=7", "{'amount':5}");
        assertReplays(first, post("/order/pay?orderId=7", "{'amount':5.00}"));
        assertAnswer(422, "mismatch", post("/order/pay?orderId=7", "{'amount':6}"));
        assertAnswer(400, "key-missing", post("/order/pay", "{'amount':5}"));
    }

    @Test
    void anExpressionIsTheKey() {
        String path = "/order/pay-by-expression";
        assertReplays(post(path, "{'orderId':1,'userId':2}"), post(path, "{'orderId':1,'userId':2}"));
        assertAnswer(400, "key-missing", post(path, "{'userId':2}"));
    }

    @Test
    void aTokenWorksWithoutASigningKey() throws IOException {
        var issued = CLIENT.sendAsync(request("/order/token").build(), HttpResponse.BodyHandlers.ofString()).join();
        String token = new ObjectMapper().readTree(issued.body()).get("data").asString();
        Supplier<HttpResponse<String>> submit =
                () -> post("/order/create-by-token", "{'item':'tea'}", "X-Idempotent-Token", token);
        assertReplays(submit.get(), submit.get());
        assertAnswer(400, "key-missing", post("/order/create-by-token", "{'item':'tea'}"));
    }

    @Test
    void theConfigurationNamesAKeyGenerator() {
        assertReplays(post("/legacy", "{'item':'a'}", "bizSeqNo", "1"),
                post("/legacy", "{'item':'a'}", "bizSeqNo", "1"));
        assertAnswer(422, "mismatch", post("/legacy", "{'item':'b'}", "bizSeqNo", "1"));
    }

    @Test
    void servletObjectsAreNotHashed() {
        assertReplays(post("/bare", "{'item':'a'}", "X-Try", "1"), post("/bare", "{'item':'a'}", "X-Try", "2"));
    }

    @Test
    void anEntityIsReplayedWithoutItsCredentials() {
        var first = post("/entity?status=201", "", "Idempotency-Key", "created");
        var second = post("/entity?status=201", "", "Idempotency-Key", "created");
        assertReplays(first, second);
        assertThat(first.headers().map()).containsKeys("set-cookie", "authorization", "x-auth-token");
        assertThat(second.headers().map()).containsEntry("location", List.of("/order/7"))
                .containsEntry("x-shop", List.of("7"))
                .doesNotContainKeys("set-cookie", "authorization", "x-auth-token");
        assertThat(second.headers().map().keySet()).noneMatch(name -> name.startsWith("nebis"));
    }

    @Test
    void everyStatusOfAnExternalMethodIsReplayed() {
        for (String status : List.of("429", "504")) {
            var first = post("/entity?status=" + status, "", "Idempotency-Key", status);
            var second = post("/entity?status=" + status, "", "Idempotency-Key", status);
            assertThat(second.statusCode()).isEqualTo(first.statusCode()).hasToString(status);
            assertThat(second.body()).isEqualTo(first.body());
        }
        assertThat(RUNS).hasValue(2);
    }

    @Test
    void filesAreComparedByContent() {
        var first = upload("one", "invoice");
        assertThat(first.body()).contains("invoice");
        assertReplays(first, upload("two", "invoice"));
        assertAnswer(422, "mismatch", upload("one", "receipt"));
    }

    @Test
    void theApplicationsHandlerGetsTheSameExceptionAgain() {
        var first = post("/refuse?how=biz", "");
        assertThat(first.body()).contains("4711 余额不足");
        assertReplays(first, post("/refuse?how=biz", ""));
    }

    @Test
    void nebisExceptionsBecomeProblems() {
        assertAnswer(402, "rejected", post("/refuse?how=rejected", ""));
        assertAnswer(402, "rejected", post("/refuse?how=rejected", ""));
        assertAnswer(503, "not-executed", post("/refuse?how=later", ""));
        assertAnswer(503, "not-executed", post("/refuse?how=later", ""));
        assertThat(RUNS).hasValue(3);
    }

    @Test
    void aConcurrentDuplicateGetsAProblem() throws InterruptedException {
        var duplicate = duplicateOfRunning("/slow/throw");
        assertAnswer(409, "in-progress", duplicate);
        assertThat(duplicate.headers().firstValue("Retry-After")).isPresent();
        assertThat(duplicate.body()).contains("urn:nebis:request:second");
    }

    @Test
    void returnUsesTheTypesOwnFailure() throws InterruptedException {
        var duplicate = duplicateOfRunning("/slow/return");
        assertThat(duplicate.statusCode()).isEqualTo(200);
        assertThat(duplicate.body()).contains("\"success\":false");
    }

    @Test
    void anEmptyDefaultIsNotASuccess() throws InterruptedException {
        assertThat(duplicateOfRunning("/slow/plain").statusCode()).isEqualTo(409);
    }

    @Test
    void aFixedStatusDoesNotTurnAnEmptyDefaultIntoASuccess() throws InterruptedException {
        assertThat(duplicateOfRunning("/slow/created").statusCode()).isEqualTo(409);
    }

    @Test
    void aServiceDoesNotReturnAnEmptyDefaultForAnUnknownOutcome() {
        var values = new DuplicateValues(void.class, MethodKind.SERVICE, null);
        var unknown = new RepeatSubmitException("outcome-unknown", "unknown", 0, null, null);
        assertThatThrownBy(() -> values.produce(null, unknown)).isSameAs(unknown);
        assertThat(values.produce(null, new RepeatSubmitException("in-progress", "running", 0, null, null))).isNull();
    }

    private static HttpResponse<String> duplicateOfRunning(String path) throws InterruptedException {
        var first = CompletableFuture.supplyAsync(() -> post(path, "", "Idempotency-Key", "slow"));
        assertThat(ENTERED.tryAcquire(60, TimeUnit.SECONDS)).isTrue();
        var duplicate = post(path, "", "Idempotency-Key", "slow", "X-Request-Id", "second");
        MAY_LEAVE.release();
        assertReplays(first.join(), post(path, "", "Idempotency-Key", "slow"));
        return duplicate;
    }

    private static void assertReplays(HttpResponse<String> first, HttpResponse<String> second) {
        assertThat(first.statusCode()).as(first.body()).isBetween(200, 201);
        assertThat(first.headers().map()).doesNotContainKeys("idempotency-replayed", "idempotency-status");
        assertThat(second.body()).isEqualTo(first.body());
        assertThat(second.statusCode()).isEqualTo(first.statusCode());
        assertThat(second.headers().firstValue("Idempotency-Replayed")).contains("true");
        assertThat(RUNS).hasValue(1);
    }

    private static void assertAnswer(int status, String problem, HttpResponse<String> response) {
        assertThat(response.body()).contains("\"urn:nebis:problem:" + problem + "\"");
        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().firstValue("Content-Type")).contains("application/problem+json");
    }

    private static HttpResponse<String> upload(String boundary, String content) {
        String part = "--" + boundary + "\r\nContent-Disposition: form-data; name=";
        return send(request("/upload").header("Content-Type", "multipart/form-data; boundary=" + boundary)
                .header("Idempotency-Key", "upload"), part + "\"title\"\r\n\r\nMay\r\n" + part
                + "\"file\"; filename=\"a.txt\"\r\n\r\n" + content + "\r\n--" + boundary + "--\r\n");
    }

    private static HttpResponse<String> post(String path, String json, String... headers) {
        HttpRequest.Builder request = request(path).header("Content-Type", "application/json");
        return send(headers.length == 0 ? request : request.headers(headers), json.replace('\'', '"'));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request, String body) {
        return CLIENT.sendAsync(request.POST(HttpRequest.BodyPublishers.ofString(body)).build(),
                HttpResponse.BodyHandlers.ofString()).join();
    }

    private static HttpRequest.Builder request(String path) {
        String port = context.getEnvironment().getProperty("local.server.port");
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(Duration.ofSeconds(60));
    }
}
