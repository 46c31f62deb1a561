// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.AfterReturning;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.Order;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;

/** Callers who share a record each see what the application's advice shows them, as they do without Nebis. */
class SharedReplaysTest {
    private static final String NUMBER = "4111111111111111";
    private static final String MASKED = "****1111";
    private static final String WITHIN = "within(io.nebis.applications.SharedReplaysTest.*) && ";
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static volatile boolean isAdmin;
    private static App app;
    private static App without;

    static class Card {
        public String number = NUMBER;

        static Card issue() {
            RUNS.incrementAndGet();
            return new Card();
        }

        Card mask() {
            number = isAdmin ? number : "****" + number.substring(number.length() - 4);
            return this;
        }
    }

    static class Cards {
        @Idempotent(bizType = "sharedInPlace", keyExpression = "#id")
        public Card inPlace(String id) {
            return Card.issue();
        }

        @Idempotent(bizType = "sharedLater", keyExpression = "#id")
        public CompletableFuture<Card> later(String id) {
            return CompletableFuture.supplyAsync(Card::issue);
        }

        @Transactional
        @Idempotent(bizType = "sharedOrdered", keyExpression = "#id", effects = "database")
        public Card ordered(String id) {
            return Card.issue();
        }

        @Idempotent(bizType = "sharedSkipped", keyExpression = "#id")
        public Card skipped(String id) {
            return Card.issue();
        }
    }

    @RestController
    static class Pages {
        @PostMapping("/byAspect")
        @Idempotent(bizType = "sharedByAspect", keyExpression = "#id")
        public Card inPlace(@RequestParam String id) {
            return Card.issue();
        }

        @PostMapping("/byAdvice")
        @Idempotent(bizType = "sharedByAdvice", keyExpression = "#id")
        public Card byAdvice(@RequestParam String id) {
            return Card.issue();
        }
    }

    @Aspect
    static class Masks {
        @AfterReturning(pointcut = WITHIN + "execution(* inPlace(..))", returning = "card")
        void change(Card card) {
            card.mask();
        }

        @Around(WITHIN + "execution(* later(..))")
        Object changeLater(ProceedingJoinPoint call) throws Throwable {
            return ((CompletableFuture<?>) call.proceed()).thenApply(card -> ((Card) card).mask());
        }

        @Around(WITHIN + "execution(* skipped(..))")
        Object pass(ProceedingJoinPoint call) throws Throwable {
            return call.proceed();
        }
    }

    @Aspect
    @Order(1500)
    static class OrderedMask {
        @AfterReturning(pointcut = WITHIN + "execution(* ordered(..))", returning = "card")
        void change(Card card) {
            card.mask();
        }
    }

    @Aspect
    @Order(2000)
    static class SkippedMask {
        @AfterReturning(pointcut = WITHIN + "execution(* skipped(..))", returning = "card")
        void change(Card card) {
            card.mask();
        }
    }

    @ControllerAdvice
    static class BodyMask implements ResponseBodyAdvice<Object> {
        @Override
        public boolean supports(MethodParameter type, Class<? extends HttpMessageConverter<?>> converter) {
            return "byAdvice".equals(type.getExecutable().getName());
        }

        @Override
        public Object beforeBodyWrite(Object body, MethodParameter type, MediaType contentType,
                                      Class<? extends HttpMessageConverter<?>> converter, ServerHttpRequest request,
                                      ServerHttpResponse response) {
            return ((Card) body).mask();
        }
    }

    @BeforeAll
    static void start() {
        app = startWith("nebis.idempotent.enabled=true");
        without = startWith("nebis.idempotent.enabled=false");
    }

    private static App startWith(String enabled) {
        return App.start(List.of(Cards.class, Pages.class, Masks.class, OrderedMask.class, SkippedMask.class,
                        BodyMask.class), enabled, App.EXTERNAL, App.NO_FAILURES,
                "nebis.idempotent.service=shared-replays", "nebis.idempotent.scope=public");
    }

    @AfterAll
    static void stop() {
        app.close();
        without.close();
    }

    private static void assertEachSeesItsOwnView(BiFunction<App, String, String> call) {
        for (boolean adminIsFirst : new boolean[] {true, false}) {
            for (App target : List.of(without, app)) {
                String id = App.unique();
                RUNS.set(0);
                Stream.of(adminIsFirst, !adminIsFirst, adminIsFirst).forEach(admin -> {
                    isAdmin = admin;
                    assertThat(call.apply(target, id)).contains(admin ? NUMBER : MASKED);
                });
                assertThat(RUNS).hasValue(target == app ? 1 : 3);
            }
        }
    }

    @Test
    void aServiceWithoutATransaction() {
        assertEachSeesItsOwnView((target, id) -> target.bean(Cards.class).inPlace(id).number);
    }

    @Test
    void aFuture() {
        assertEachSeesItsOwnView((target, id) -> target.bean(Cards.class).later(id).join().number);
    }

    @Test
    void anAspectWithAnOrderBetweenNebisAndTheTransaction() {
        assertEachSeesItsOwnView((target, id) -> target.bean(Cards.class).ordered(id).number);
    }

    @Test
    void aControllerBelowAnAspect() {
        assertEachSeesItsOwnView((target, id) -> target.post("/byAspect?id=" + id, "").body());
    }

    @Test
    void aControllerWithResponseAdvice() {
        assertEachSeesItsOwnView((target, id) -> target.post("/byAdvice?id=" + id, "").body());
    }

    @Test
    void aValueIsNotStoredIfTheAspectThatAReplaySkipsMayHaveMaskedIt() {
        String id = App.unique();
        isAdmin = false;
        assertThat(app.bean(Cards.class).skipped(id).number).isEqualTo(MASKED);
        assertThatThrownBy(() -> app.bean(Cards.class).skipped(id))
                .hasFieldOrPropertyWithValue("problem", "done-not-stored");
    }
}
