// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.example.admin.GlobalExceptionHandler;
import io.nebis.example.admin.R;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentRecords;
import jakarta.validation.Valid;
import jakarta.validation.constraints.AssertTrue;
import java.io.IOException;
import java.lang.reflect.Type;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpInputMessage;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.mock.http.MockHttpInputMessage;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.servlet.mvc.method.annotation.RequestBodyAdviceAdapter;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;

/** What a repeat gets among other requests, aspects, validators and encryption. */
class RepeatsTest {
    private static final String KEY = "Idempotency-Key";
    private static final String BROWSER = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static final List<String> AUDIT = new CopyOnWriteArrayList<>();
    private static final Set<String> NAMES = ConcurrentHashMap.newKeySet();
    /** The next cart waits for it. */
    private static final AtomicReference<CompletableFuture<?>> NEXT_PAUSE = new AtomicReference<>();
    private static volatile boolean allowed;
    private static volatile String loginCipher;
    private static App app;
    private static App otherInstance;

    record Signup(String name) {
        @AssertTrue
        public boolean isUnused() {
            return !NAMES.contains(name);
        }
    }

    @RestController
    static class Users {
        @PostMapping("/disable")
        @Idempotent(window = "1h")
        public R<Integer> disable(@RequestBody Map<String, String> user) {
            return R.ok(RUNS.incrementAndGet());
        }

        @PostMapping("/enable")
        @Idempotent(window = "1h")
        public R<Integer> enable(@RequestBody Map<String, String> user) {
            return R.ok(RUNS.incrementAndGet());
        }

        @PostMapping("/signup")
        @Idempotent(keyFromHeader = KEY)
        public R<Integer> signUp(@RequestBody @Valid Signup signup) {
            NAMES.add(signup.name());
            return R.ok(RUNS.incrementAndGet());
        }

        @PostMapping("/secret")
        @Idempotent(bizType = "secret", window = "1h")
        public R<Integer> secret(@RequestBody Map<String, String> user) {
            return R.ok(RUNS.incrementAndGet());
        }
    }

    @RestController
    static class Carts {
        @PostMapping("/carts")
        @Idempotent(bizType = "cart", window = "1h")
        public String create(@RequestBody Map<String, String> cart) {
            return run();
        }

        @PostMapping("/carts/atomic")
        @Transactional
        @Idempotent(effects = "database", window = "1h")
        public String createAtomically(@RequestBody Map<String, String> cart) {
            return run();
        }

        @PostMapping("/carts/inside")
        @Transactional
        @Idempotent(effects = "database", window = "1h", settings = "claim=inside")
        public String createInside(@RequestBody Map<String, String> cart) {
            return run();
        }

        @PostMapping("/carts/short")
        @Idempotent(window = "1s")
        public String createBriefly(@RequestBody Map<String, String> cart) {
            return run();
        }

        @PostMapping("/history")
        @Idempotent(window = "1h", independent = true)
        public String view(@RequestBody Map<String, String> product) {
            return App.unique();
        }

        private static String run() {
            CompletableFuture<?> pause = NEXT_PAUSE.getAndSet(null);
            if (pause != null) {
                pause.join();
            }
            return "cart " + RUNS.incrementAndGet();
        }
    }

    @Aspect
    static class Audit {
        @Around("within(io.nebis.applications.RepeatsTest.Users)")
        Object log(ProceedingJoinPoint call) throws Throwable {
            if (!allowed) {
                return R.fail("forbidden");
            }
            try {
                R<?> result = (R<?>) call.proceed();
                AUDIT.add("success " + result.data());
                return result;
            } catch (Throwable failure) {
                AUDIT.add("failure");
                throw failure;
            }
        }
    }

    /** A body is "nonce:base64". A response is prefixed with the current login's cipher. */
    @RestControllerAdvice
    static class Cipher extends RequestBodyAdviceAdapter implements ResponseBodyAdvice<Object> {
        @Override
        public boolean supports(MethodParameter parameter, Type type, Class<? extends HttpMessageConverter<?>> by) {
            return supports(parameter, by);
        }

        @Override
        public boolean supports(MethodParameter parameter, Class<? extends HttpMessageConverter<?>> by) {
            return parameter.getMethod().getName().equals("secret");
        }

        @Override
        public HttpInputMessage beforeBodyRead(HttpInputMessage message, MethodParameter parameter, Type type,
                                               Class<? extends HttpMessageConverter<?>> by) throws IOException {
            String sent = new String(message.getBody().readAllBytes(), StandardCharsets.UTF_8);
            MockHttpInputMessage plain = new MockHttpInputMessage(Base64.getDecoder().decode(sent.split(":")[1]));
            plain.getHeaders().putAll(message.getHeaders());
            return plain;
        }

        @Override
        public Object beforeBodyWrite(Object body, MethodParameter returnType, MediaType type,
                                      Class<? extends HttpMessageConverter<?>> by, ServerHttpRequest request,
                                      ServerHttpResponse response) {
            return List.of(loginCipher + ":" + ((R<?>) body).data());
        }
    }

    private final String user = App.unique();
    private final String body = "{'name': '" + user + "'}";

    @BeforeAll
    static void start() {
        app = start(App.EXTERNAL, App.NO_FAILURES, "spring.web.error.include-message=always");
        otherInstance = start(App.EXTERNAL, App.NO_FAILURES);
    }

    @AfterAll
    static void stop() {
        app.close();
        otherInstance.close();
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
        AUDIT.clear();
        allowed = true;
    }

    @Test
    void aRepeatAfterAnotherRequestOfItsCallerIsNoSuccess() {
        var first = app.post("/disable", body, "X-User-Id", user);
        app.post("/enable", body, "X-User-Id", "somebody else");
        assertReplays(first, otherInstance.post("/disable", body, "X-User-Id", user));
        otherInstance.post("/enable", body, "X-User-Id", user);
        for (App instance : List.of(app, app, otherInstance)) {
            var again = instance.post("/disable", body, "X-User-Id", user);
            assertProblem("duplicate", again);
            assertThat(again.statusCode()).isEqualTo(409);
        }
        assertThat(RUNS).hasValue(3);
    }

    @Test
    void anIndependentRequestBetweenTwoClicksDoesNotCount() {
        var first = app.post("/disable", body, "X-User-Id", user);
        otherInstance.post("/history", body, "X-User-Id", user);
        assertReplays(first, app.post("/disable", body, "X-User-Id", user));
        app.post("/history", "{}", "X-User-Id", user);
        assertProblem("duplicate", app.post("/history", body, "X-User-Id", user));
    }

    @Test
    void aRequestWithAKeyBetweenTwoClicksCountsIfItsMethodHasAWindow() {
        app.post("/disable", body, "X-User-Id", user);
        app.post("/enable", body, "X-User-Id", user, "Idempotency-Key", App.unique());
        assertProblem("duplicate", app.post("/disable", body, "X-User-Id", user));
    }

    @Test
    void visitorsBehindOneProxyDoNotUndoEachOthersRequests() {
        var first = click(app, "/disable", 1, "ann").join();
        click(app, "/enable", 2, "bob").join();
        assertReplays(first, click(app, "/disable", 1, "ann").join());
        click(otherInstance, "/enable", 1, "ann").join();
        assertProblem("duplicate", click(app, "/disable", 1, "ann").join());
    }

    @Test
    void aBrowserGetsTheApplicationsErrorPage() {
        app.post("/disable", body, "X-User-Id", user, "Accept", BROWSER);
        app.post("/enable", body, "X-User-Id", user);
        var page = app.post("/disable", body, "X-User-Id", user, "Accept", BROWSER);
        assertThat(page.statusCode()).isEqualTo(409);
        assertThat(page.headers().firstValue("Content-Type").orElseThrow()).startsWith("text/html");
        assertThat(page.body()).contains("<title>Already sent</title>", "This request was already submitted.");
        for (String other : List.of("*/*", "text/html, application/json", "text/html;q=0.5, */*", "text/html;q=x",
                "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2")) {
            assertProblem("key-missing", app.post("/signup", body, "Accept", other));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/carts", "/carts/atomic", "/carts/inside"})
    void anonymousVisitorsHaveTheirOwnWindowsUnlessTheyShareAnAddressOrASession(String path) {
        var ann = click(app, path, 1, "ann").join();
        var bob = click(app, path, 2, "bob").join();
        assertThat(List.of(ann.body(), bob.body())).containsExactly("cart 1", "cart 2");
        assertReplays(ann, click(otherInstance, path, 1, "ann").join());
        assertReplays(bob, click(otherInstance, path, 2, "bob").join());
        assertProblem("other-credential", click(otherInstance, path, 2, "renewed").join());
        assertProblem("other-credential", click(otherInstance, path, 3, "bob").join());
        assertThat(click(app, path, 3, "cleo").join().body()).isEqualTo("cart 3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/carts", "/carts/atomic", "/carts/inside"})
    void simultaneousClicksOfOneVisitorRunOnce(String path) {
        for (int round = 1; round <= 6; round++) {
            boolean moves = round % 2 == 0;
            var one = click(app, path, round, "one" + round);
            var other = click(otherInstance, path, moves ? 100 + round : round, (moves ? "one" : "other") + round);
            assertThat(List.of(one.join().statusCode(), other.join().statusCode())).containsExactlyInAnyOrder(200, 409);
            assertThat(RUNS).hasValue(round);
        }
    }

    @Test
    void aVisitorStaysProtectedWhenAnEarlierWindowEnds() {
        click(app, "/carts/short", 1, "ann").join();
        CompletableFuture<?> pause = new CompletableFuture<>();
        var slow = startPaused("/carts/short", pause);
        try {
            for (String cart : List.of("cart 2", "cart 3")) {
                await().atMost(App.PATIENCE).until(() -> click(app, "/carts/short", 1, "ann").join().body(),
                        cart::equals);
            }
            assertProblem("other-credential", click(otherInstance, "/carts/short", 3, "bob").join());
        } finally {
            pause.complete(null);
        }
        assertThat(slow.join().body()).isEqualTo("cart 4");
        await().atMost(App.PATIENCE).until(() -> click(app, "/carts/short", 3, "bob").join().body(), "cart 5"::equals);
    }

    @Test
    void aClickWithoutAnEffectLeavesItsSessionFree() {
        CompletableFuture<?> pause = new CompletableFuture<>();
        var failing = startPaused("/carts/atomic", pause);
        pause.completeExceptionally(new IllegalStateException("sold out"));
        failing.join();
        await().atMost(App.PATIENCE).until(() -> click(app, "/carts/atomic", 3, "bob").join().body(), "cart 1"::equals);
    }

    @Test
    void aClickFindsTheKeyThatAllVisitorsShared() {
        OldRecords records = new OldRecords("records-of-forms.sql");
        try (App upgraded = records.start(List.of(Carts.class), App.NO_FAILURES)) {
            Supplier<HttpResponse<String>> click = () -> upgraded.post("/carts", "{'name': 'old'}",
                    "X-Forwarded-For", "192.0.2.1", "Cookie", "lang=en; SESSION=ann");
            assertThat(click.get().body()).isEqualTo("cart 1");
            assertThat(RUNS).hasValue(0);

            records.assertLeavesOldKeyFree(() -> assertReplays(click.get(), click.get()));
            assertThat(RUNS).hasValue(1);
        }
    }

    @Test
    void anotherValueOfAnUnusedKeyHeaderIsRefusedWithTheRemedy() {
        var first = app.post("/disable", body, "X-User-Id", user, "X-Idempotency-Key", "k1");
        assertReplays(first, app.post("/disable", body, "X-User-Id", user, "X-Idempotency-Key", "k1"));
        assertThat(app.post("/disable", body, "X-User-Id", user, "X-Idempotency-Key", "k2").body())
                .contains("keyFromHeader");
    }

    @Test
    void refusalsKeepTheirStatusBehindACatchAllHandler() {
        app.post("/signup", body, KEY, user);
        assertThat(app.post("/signup", "{'name': 'other'}", KEY, user).statusCode()).isEqualTo(422);
        assertThat(app.post("/signup", "{'name': 'other'}").statusCode()).isEqualTo(400);
    }

    @Test
    void anAspectAuthorizesAReplayAndSeesItsValue() {
        assertReplays(app.post("/disable", body), app.post("/disable", body));
        assertThat(AUDIT).containsExactly("success 1", "success 1");
        allowed = false;
        assertThat(app.post("/disable", body).body()).contains("forbidden");
    }

    @Test
    void aRetryGetsItsResponseAlthoughItIsNoLongerValid() {
        assertReplays(app.post("/signup", body, KEY, user), app.post("/signup", body, KEY, user));
        AUDIT.clear();
        String key = App.unique();
        var invalid = app.post("/signup", body, KEY, key);
        assertThat(invalid.body()).contains("\"code\":500");
        assertThat(AUDIT).isEmpty();
        assertThat(app.post("/signup", "{'name': '" + key + "'}", KEY, key).body()).contains("\"data\":2");
    }

    @Test
    void encryptedContentIsComparedAsItIsReadAndEncryptedAgain() {
        for (String[] key : List.of(new String[] {"X-User-Id", user}, new String[] {KEY, user})) {
            RUNS.set(0);
            assertThat(sendSecret(app, encrypt(body), "one", key)).isEqualTo("[\"one:1\"]");
            assertThat(sendSecret(app, encrypt(body), "two", key)).isEqualTo("[\"two:1\"]");
        }
        assertThat(sendSecret(app, encrypt("{}"), "two", KEY, user)).contains("mismatch");
    }

    @Test
    void anEncryptedRequestFindsARecordWithTheHashOfItsEncryptedBody() {
        try (App upgraded = new OldRecords("records-of-forms.sql").start(List.of(Users.class, Cipher.class))) {
            String sent = "1:eyJuYW1lIjogIm9sZCJ9";
            assertThat(sendSecret(upgraded, sent, "one", "X-User-Id", "ann")).isEqualTo("[\"one:2\"]");
            assertThat(sendSecret(upgraded, sent, "one", KEY, "k")).isEqualTo("[\"one:3\"]");
        }
        assertThat(RUNS).hasValue(0);
    }

    @Test
    void aTestCanClearTheRecordsAndCountReplays() {
        IdempotentRecords records = app.bean(IdempotentRecords.class);
        app.post("/disable", body);
        records.clear();
        assertReplays(app.post("/disable", body), app.post("/disable", body));
        assertThat(records.replays()).isOne();
        assertThat(RUNS).hasValue(2);
    }

    private CompletableFuture<HttpResponse<String>> click(App instance, String path, int host, String session) {
        return instance.send(path, body, "X-Forwarded-For", "192.0.2." + host, "Cookie", "lang=en; SESSION=" + session);
    }

    private CompletableFuture<HttpResponse<String>> startPaused(String path, CompletableFuture<?> pause) {
        NEXT_PAUSE.set(pause);
        var response = click(app, path, 2, "bob");
        await().atMost(App.PATIENCE).until(() -> NEXT_PAUSE.get() == null);
        return response;
    }

    private static App start(String... properties) {
        return App.start(List.of(Users.class, Carts.class, Audit.class, Cipher.class, GlobalExceptionHandler.class),
                properties);
    }

    private static String encrypt(String json) {
        return App.unique() + ":"
                + Base64.getEncoder().encodeToString(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    }

    private static String sendSecret(App instance, String encrypted, String cipher, String... header) {
        loginCipher = cipher;
        return instance.post("/secret", encrypted, header).body();
    }
}
