// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alibaba.fastjson2.JSON;
import com.alibaba.fastjson2.annotation.JSONField;
import io.nebis.spring.Idempotent;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.stereotype.Controller;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.ui.Model;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.util.StdConverter;

/** A controller is hashed and replayed as HTTP. */
class HttpReplayTest {
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static final AtomicInteger REQUESTS = new AtomicInteger();
    private static App app;

    record Line(String sku, Long sentAt, Long timestamp) { }

    record Payment(String id, Long timestamp, List<Line> lines) { }

    record Price(@JsonSerialize(converter = Yuan.class) Long cents) { }

    static class Yuan extends StdConverter<Long, BigDecimal> {
        @Override
        public BigDecimal convert(Long cents) {
            return BigDecimal.valueOf(cents, 2);
        }
    }

    public static class User {
        public String name = "user";
        @JSONField(serialize = false)
        public String remark = "secret";
    }

    /** Wraps each body with a value that differs every time. */
    @RestControllerAdvice(assignableTypes = Api.class)
    static class Wrapping implements ResponseBodyAdvice<Object> {
        @Override
        public boolean supports(MethodParameter type, Class<? extends HttpMessageConverter<?>> converter) {
            return type.getParameterType() != String.class;
        }

        @Override
        public Object beforeBodyWrite(Object body, MethodParameter type, MediaType media,
                Class<? extends HttpMessageConverter<?>> converter, ServerHttpRequest in, ServerHttpResponse out) {
            return List.of(App.unique(), body instanceof Map ? JSON.toJSONString(body) : Optional.ofNullable(body));
        }

        @Bean
        Filter escapingFilter() {
            return (request, response, chain) -> {
                ((HttpServletResponse) response).setHeader("X-Number", "" + REQUESTS.incrementAndGet());
                chain.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {
                    @Override
                    public String getParameter(String name) {
                        return StringUtils.replace(super.getParameter(name), "<", "&lt;");
                    }
                }, response);
            };
        }
    }

    @RestController
    static class Api {
        @PostMapping("/price")
        @ResponseStatus(HttpStatus.CREATED)
        @Idempotent
        public Price price(HttpServletResponse response) {
            response.setHeader("X-Order", "" + RUNS.incrementAndGet());
            response.setHeader("Set-Cookie", "login=secret");
            return new Price(990L);
        }

        @PostMapping("/price/atomic")
        @ResponseStatus(HttpStatus.CREATED)
        @Transactional
        @Idempotent
        public Price atomic(HttpServletResponse response) {
            return price(response);
        }

        @PostMapping("/price/later")
        @ResponseStatus(HttpStatus.CREATED)
        @Idempotent
        public CompletableFuture<Price> later(HttpServletResponse response) {
            Price price = price(response);
            return CompletableFuture.supplyAsync(() -> price);
        }

        /** The advice replaces this value, so a replay renders it again. */
        @PostMapping("/user")
        @Idempotent
        public Map<String, Object> user() {
            RUNS.incrementAndGet();
            return Map.of("data", new User());
        }

        @PostMapping("/paid/{channel}")
        @Idempotent
        public String paid(@PathVariable String channel, HttpServletRequest request) throws IOException {
            return RUNS.incrementAndGet() + " " + request.getReader().readLine() + " " + request.getParameter("trade");
        }

        @PostMapping("/noisy")
        @Idempotent(settings = "noise=/order/nonce")
        public String noisy(@RequestBody Map<String, Object> order, @RequestHeader(defaultValue = "") String store) {
            return "" + RUNS.incrementAndGet();
        }

        @PostMapping("/noisy/whole")
        @Idempotent(bizType = "noisyKey", keyExpression = "#request", scope = "public", settings = "default-noise=true")
        public String whole(@RequestBody Payment request) {
            return "paid " + RUNS.incrementAndGet();
        }

        @PostMapping("/noisy/part")
        @Idempotent(keyExpression = "#request.lines",
                settings = {"default-noise=true", "noise=/request/lines/*/sentAt"}, scope = "caller")
        public String part(@RequestBody Payment request) {
            return "" + RUNS.incrementAndGet();
        }

        @PostMapping("/noisy/body")
        @Idempotent(keyExpression = "#request", settings = "noise=/nonce", scope = "caller")
        public String body(@RequestBody Map<String, Object> request) {
            return "" + RUNS.incrementAndGet();
        }

        @PostMapping("/upload")
        @Idempotent
        public String upload(MultipartFile file) throws IOException {
            return RUNS.incrementAndGet() + new String(file.getBytes(), StandardCharsets.UTF_8);
        }

        @PostMapping("/stream")
        @Idempotent
        public String stream(InputStream body) throws IOException {
            return "" + body.transferTo(OutputStream.nullOutputStream());
        }

        @PostMapping("/large")
        @Idempotent(settings = "max-response-bytes=1KiB")
        public String large() {
            return "x".repeat(100_000);
        }

        @PostMapping("/disable")
        @Idempotent
        public int disable(@RequestParam int user) {
            return RUNS.incrementAndGet();
        }

        @PostMapping("/window")
        @Idempotent(window = "1s")
        public String shortWindow() {
            return "" + RUNS.incrementAndGet();
        }
    }

    static class Owner {
        final int visits = RUNS.get();
    }

    @Controller
    static class Pages {
        @ModelAttribute
        Owner owner() {
            return new Owner();
        }

        @PostMapping("/visit")
        @Idempotent(window = "5m")
        public String visit(@ModelAttribute Owner owner, @RequestParam String view, Model model,
                            HttpServletRequest request) {
            request.getSession();
            model.addAttribute("visit", "第" + RUNS.incrementAndGet());
            return view;
        }

        @PostMapping("/written")
        @ResponseBody
        @Idempotent(mode = "execute")
        public void written(@RequestParam boolean error) throws IOException {
            var response = ((ServletRequestAttributes) RequestContextHolder.getRequestAttributes()).getResponse();
            RUNS.incrementAndGet();
            if (error) {
                response.sendError(410);
            } else {
                response.setContentType("text/plain;charset=GBK");
                response.getWriter().print("成功");
            }
        }
    }

    @BeforeAll
    static void start() {
        // These operations replay at any time, however slow the machine is.
        app = App.start(List.of(Api.class, Pages.class, Wrapping.class), App.EXTERNAL,
                "nebis.idempotent.on-finished=replay");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/price", "/price/atomic", "/price/later"})
    void aReplayHasTheBytesAndSafeHeadersThatWereSent(String path) {
        var first = app.post(path, "");
        var second = app.post(path, "");
        assertReplays(first, second);
        assertThat(first.statusCode()).isEqualTo(201);
        assertThat(first.body()).containsOnlyOnce("9.90");
        assertThat(first.headers().allValues("Set-Cookie")).hasSize(1);
        assertThat(second.headers().map()).containsEntry("x-order", List.of("1")).doesNotContainKey("set-cookie")
                .containsEntry("x-number", List.of("" + REQUESTS.get()));
        assertThat(first.headers() + " " + second.headers()).doesNotContainIgnoringCase("nebis");
    }

    @Test
    void aFieldThatAnotherSerializerHidesStaysHidden() {
        for (int sent = 0; sent < 2; sent++) {
            assertThat(app.post("/user", "").body()).contains("name", "user").doesNotContain("secret");
        }
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void callbacksThatReadTheRequestAreDistinct() {
        var first = app.postForm("/paid/bank", "trade=%3C1");
        assertThat(first.body()).isEqualTo("1 trade=%3C1 &lt;1");
        assertThat(app.postForm("/paid/bank", "trade=2").body()).isEqualTo("2 trade=2 2");
        assertThat(app.post("/paid/bank?trade=3", "").body()).isEqualTo("3 null 3");
        assertThat(app.post("/paid/bank", "[4]").body()).isEqualTo("4 [4] null");
        assertThat(app.postForm("/paid/bank", "<xml>5%</xml>").body()).startsWith("5 <xml>");
        assertReplays(first, app.postForm("/paid/bank", "trade=%3C1"));
    }

    @Test
    void noiseIsLeftOutAndBoundHeadersCount() {
        assertReplays(app.post("/noisy", "{'a':1,'nonce':1}"), app.post("/noisy", "{'nonce':2, 'a':1.0}"));
        assertThat(app.post("/noisy", "{'a':1}", "store", "north").body()).isEqualTo("2");
        app.post("/noisy", "{'a':1}", "Idempotency-Key", "k");
        app.post("/noisy", "{'a':1}", "Idempotency-Key", "k");
        assertProblem("mismatch", app.post("/noisy?more", "{'a':1}", "Idempotency-Key", "k"));
    }

    @Test
    void anObjectInAKeyCountsWithoutItsNoise() {
        assertReplays(app.post("/noisy/whole", "{'id':'A','timestamp':1}"),
                app.post("/noisy/whole", "{'id':'A','timestamp':2}"));
        assertThat(app.post("/noisy/whole", "{'id':'B','timestamp':2}").body()).isEqualTo("paid 2");
        assertReplays(app.post("/noisy/body", "{'a':1,'nonce':1}"), app.post("/noisy/body", "{'a':1,'nonce':2}"));
    }

    @Test
    void aPartOfAnArgumentLosesOnlyTheNoiseThatPointsIntoIt() {
        assertReplays(app.post("/noisy/part", "{'lines':[{'sku':'tea','sentAt':1}]}"),
                app.post("/noisy/part", "{'lines':[{'sku':'tea','sentAt':2}]}"));
        assertThat(app.post("/noisy/part", "{'lines':[{'sku':'tea','timestamp':7}]}").body()).isEqualTo("2");
    }

    @Test
    void objectsThatAreAllNoiseDoNotShareAKey() {
        app.post("/noisy/body", "{'nonce':1}");
        assertThat(app.post("/noisy/body", "{'nonce':2}").body()).isEqualTo("2");
    }

    @Test
    void aKeyWithNoiseFromRelease05StillAnswers() {
        OldRecords records = new OldRecords("record-with-noise.sql");
        try (App upgraded = records.start(List.of(Api.class))) {
            String payment = "{'id':'old','timestamp':1}";
            assertThat(upgraded.post("/noisy/whole", payment).body()).isEqualTo("paid 1");
            assertProblem("mismatch", upgraded.post("/noisy/whole?more", payment));
            assertThat(RUNS).hasValue(0);

            records.assertLeavesOldKeyFree(() ->
                    assertReplays(upgraded.post("/noisy/whole", payment), upgraded.post("/noisy/whole", payment)));
        }
    }

    @Test
    void filesAreHashedByContent() {
        assertReplays(upload("one", "invoice"), upload("two", "invoice"));
        assertThat(upload("one", "receipt").body()).isEqualTo("2receipt");
    }

    @Test
    void aVeryLargeStreamNeedsAKey() {
        String body = "x".repeat((16 << 20) + 10);
        assertProblem("key-missing", app.post("/stream", body));
        assertThat(app.post("/stream", body, "Idempotency-Key", "k").body()).isEqualTo("" + body.length());
    }

    @Test
    void aResponseThatIsTooLargeReachesTheFirstCaller() {
        assertThat(app.post("/large", "").body()).hasSize(100_000);
        assertProblem("done-not-stored", app.post("/large", ""));
    }

    @Test
    void aFormWithLoadedDataRunsOnceAndReplaysItsPageWithoutTheSession() {
        var first = app.postForm("/visit", "view=visit&_csrf=1");
        assertThat(first.body()).contains("第1", ";jsessionid=");
        assertThat(app.postForm("/visit", "view=visit&_csrf=2").body())
                .isEqualTo(first.body().replaceAll(";jsessionid=\\w+", ""));
    }

    @Test
    void aRedirectIsReplayedWithoutTheSession() {
        var first = app.postForm("/visit", "view=redirect:/owners/1");
        var second = app.postForm("/visit", "view=redirect:/owners/1");
        assertReplays(first, second);
        assertThat(second.headers().allValues("Location")).singleElement().asString().endsWith("/owners/1");
    }

    @Test
    void aResponseThatTheMethodWritesIsReplayed() {
        var first = app.post("/written?error=false", "");
        assertThat(first.body()).isEqualTo("成功");
        assertReplays(first, app.post("/written?error=false", ""));
        assertThat(app.post("/written?error=true", "").body()).contains("Gone");
        assertThat(app.post("/written?error=true", "").body()).contains("Gone");
        assertThat(RUNS).hasValue(2);
    }

    @Test
    void aRepeatAfterTheWindowRuns() {
        await().atMost(App.PATIENCE).until(() -> app.post("/window", "").body(), "2"::equals);
    }

    @Test
    void aLateRepeatOfTheSameContentIsADuplicate() {
        try (App bare = App.start(List.of(Api.class), App.EXTERNAL, App.MEMORY)) {
            var keyed = bare.post("/disable?user=7", "", "Idempotency-Key", "k");
            assertProblem("duplicate", await().atMost(App.PATIENCE)
                    .until(() -> bare.post("/disable?user=7", ""), response -> response.statusCode() != 200));
            assertReplays(keyed, bare.post("/disable?user=7", "", "Idempotency-Key", "k"));
            assertThat(RUNS).hasValue(2);
        }
    }

    private static HttpResponse<String> upload(String boundary, String content) {
        return app.post("/upload", "--" + boundary + "\r\nContent-Disposition: form-data; name='file'; filename='a'"
                + "\r\n\r\n" + content + "\r\n--" + boundary + "--\r\n",
                "Content-Type", "multipart/form-data; boundary=" + boundary);
    }
}
