// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static io.nebis.spring.core.ScriptedSteps.EFFECTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import io.nebis.spring.AbandonedRequest;
import io.nebis.spring.Idempotent;
import io.nebis.spring.RejectedException;
import io.nebis.spring.RepeatSubmitException;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.http.ResponseEntity;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** The callback for requests whose clients do not retry. The tests share one wait for it. */
class AbandonedRequestsTest {
    private static final Map<String, AbandonedRequest> ASKED = new ConcurrentHashMap<>();
    private static final Set<String> INTERRUPTED = ConcurrentHashMap.newKeySet();
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static StepApplication application;
    private static Shop shop;

    record Cart(String order, String card) { }

    record Member(String id, String tenantId) { }

    @RestController
    static class Shop {
        @Autowired
        private ScriptedSteps steps;

        @PostMapping("/checkout")
        @Idempotent(bizType = "web", keyFromHeader = "Idempotency-Key", onAbandoned = "callback",
                steps = {"reserve", "charge", "backup", "undo", "mail", "id", "pack", "insert", "tiers"})
        public ResponseEntity<Cart> overHttp(@RequestBody Cart cart) {
            return ResponseEntity.status(201).body(new Cart(pack(cart), null));
        }

        @PostMapping("/token")
        @Idempotent(bizType = "token", keyFromHeader = "Idempotency-Key", onAbandoned = "callback", steps = "pack")
        public String withToken(@RequestBody Cart cart, @RequestHeader("Authorization") String login) {
            return pack(cart);
        }

        @Idempotent(bizType = "service", keyExpression = "#cart.order", scope = "caller", onAbandoned = "callback",
                steps = "pack")
        public String checkout(Cart cart) {
            return pack(cart) + " for " + SecurityContextHolder.getContext().getAuthentication().getName();
        }

        @Idempotent(bizType = "public", keyExpression = "#cart.order", scope = "public", onAbandoned = "callback",
                steps = "pack")
        public String forEveryone(Cart cart) {
            return pack(cart);
        }

        @Idempotent(bizType = "member", keyExpression = "#cart.order", scope = "caller", onAbandoned = "callback",
                steps = "pack")
        public String forMembers(Cart cart) {
            return pack(cart);
        }

        @Idempotent(bizType = "mono", keyExpression = "#order", scope = "caller", onAbandoned = "callback",
                steps = "ship")
        public Mono<String> deliver(String order) {
            return steps.ship(order + " 1").doOnNext(Shop::interruptOnce).then(steps.ship(order + " 2"))
                    .then(ReactiveSecurityContextHolder.getContext()).map(login -> login.getAuthentication().getName());
        }

        private String pack(Cart cart) {
            interruptOnce(steps.pack(cart.order() + " 1"));
            return steps.pack(cart.order() + " 2");
        }

        private static void interruptOnce(String parcel) {
            if (INTERRUPTED.add(parcel)) {
                throw new IllegalStateException("interrupted");
            }
        }
    }

    static class Callbacks {
        @Bean
        AbandonedCallback callback(ScriptedSteps steps) {
            return request -> {
                boolean first = ASKED.put(request.key(), request) == null;
                if (request.key().equals("undone")) {
                    steps.pack("undo " + request.step("pack", "undone 1").orElseThrow().value(String.class));
                    return AbandonedAction.END;
                }
                if (first && request.key().equals("throws")) {
                    throw new RejectedException("an exception means: wait");
                }
                return AbandonedAction.RESUME;
            };
        }
    }

    @BeforeAll
    static void abandonRequests(@TempDir Path folder) {
        ScriptedSteps.reset();
        application = StepApplication.start(folder, List.of("nebis.idempotent.lock-expire-millis=3s",
                "nebis.idempotent.operations.service.redact=/cart/card",
                "nebis.idempotent.scheduler-interval-millis=100"), Shop.class, Callbacks.class);
        shop = application.context().getBean(Shop.class);
        logIn(new Member("7", "north"));
        assertThatThrownBy(() -> shop.forEveryone(new Cart("tenant", null))).hasMessage("interrupted");
        logIn(new Member("7", null));
        assertThatThrownBy(() -> shop.forMembers(new Cart("member", null))).hasMessage("interrupted");
        logIn("ada");
        for (Cart cart : List.of(new Cart("throws", null), new Cart("resumed", null), new Cart("undone", null),
                new Cart("redacted", "secret-card"))) {
            assertThatThrownBy(() -> shop.checkout(cart)).hasMessage("interrupted");
        }
        assertThatThrownBy(() -> shop.deliver("mono").block()).hasMessage("interrupted");
        assertThat(post("/checkout", "web", "secret-login").statusCode()).isEqualTo(503);
        assertThat(post("/token", "token", "secret-login").statusCode()).isEqualTo(503);
    }

    @AfterAll
    static void stop() {
        SecurityContextHolder.clearContext();
        application.context().close();
    }

    private static void logIn(Object user) {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, "", "USER"));
    }

    private static HttpResponse<String> post(String path, String order, String login) {
        return application.post(path, "{\"order\":\"" + order + "\"}", "Idempotency-Key", order,
                "Authorization", "Bearer " + login);
    }

    /** Waits for the callback's effect, and then until a retry no longer finds the request in progress. */
    private static void after(String effect, ThrowingRunnable retry) {
        await().atMost(PATIENCE).until(() -> EFFECTS.contains(effect));
        await().atMost(PATIENCE).pollInSameThread().ignoreException(RepeatSubmitException.class).untilAsserted(retry);
        assertThat(EFFECTS).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(strings = {"resumed", "throws"})
    void aServiceResumesAsItsCaller(String order) {
        after(order + " 2", () -> assertThat(shop.checkout(new Cart(order, null))).isEqualTo(order + " 2 for ada"));
        assertThat(ASKED.get(order).principal()).isEqualTo("ada");
        assertThat(ASKED.get(order).argument(Cart.class)).isEqualTo(new Cart(order, null));
        assertThat(ASKED.get(order).age()).isPositive();
    }

    @Test
    void aMonoResumesAsItsCaller() {
        after("mono 2", () -> assertThat(shop.deliver("mono").block()).isEqualTo("ada"));
    }

    @Test
    void onlyTheSenderGetsTheResponseOfAResumedController() {
        after("web 2", () -> assertThat(post("/checkout", "web", "secret-login").statusCode()).isEqualTo(201));
        assertThat(post("/checkout", "web", "secret-login").body()).isEqualTo("{\"order\":\"web 2\",\"card\":null}");
        assertThat(post("/checkout", "web", "other").body()).contains("other-credential");
    }

    @ParameterizedTest
    @CsvSource({"tenant, north", "member,"})
    void aCallerThatCannotBeRestoredIsNotResumed(String order, String tenant) {
        await().atMost(PATIENCE).until(() -> ASKED.containsKey(order) && EFFECTS.contains("throws 2"));
        assertThat(ASKED.get(order).canResume()).isFalse();
        assertThat(ASKED.get(order).tenant()).isEqualTo(tenant);
        assertThat(ASKED.get(order).argument(Cart.class).order()).isEqualTo(order);
        assertThat(ASKED.get(order).isDone("pack")).isTrue();
        assertThat(EFFECTS).doesNotContain(order + " 2");
    }

    @Test
    void anUndoneRequestIsRefused() {
        after("undo undone 1", () -> assertProblem("rejected", () -> shop.checkout(new Cart("undone", null))));
        assertThat(EFFECTS).doesNotContain("undone 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"redacted", "token"})
    void aRequestWithASecretIsNeitherStoredNorRun(String order) throws IOException {
        await().atMost(PATIENCE).until(() -> ASKED.containsKey(order) && EFFECTS.contains("throws 2"));
        assertThat(ASKED.get(order).canResume()).isFalse();
        assertThat(EFFECTS).doesNotContain(order + " 2");
        // Closing one of SQLite's files in this process would drop its locks.
        Process grep = new ProcessBuilder("grep", "-rao", "secret-[a-z]*", application.folder().toString()).start();
        assertThat(grep.getInputStream()).hasContent("");
    }
}
