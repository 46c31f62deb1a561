// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.nebis.example.admin.R;
import io.nebis.spring.Idempotent;
import io.nebis.spring.RepeatSubmitException;
import java.io.UncheckedIOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.SocketTimeoutException;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.AfterReturning;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.core.annotation.Order;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Protected methods among aspects, fallbacks and method security. */
class AdviceTest {
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static final AtomicInteger NOTICES = new AtomicInteger();
    private static volatile boolean allowed;
    private static volatile Runnable during;
    private static volatile Callable<Object> postponed;
    private static App app;
    private static Work work;

    @Retention(RetentionPolicy.RUNTIME)
    @interface Needs {
        String value();
    }

    @Aspect
    static class Gatekeeper {
        @Around("@annotation(needs)")
        Object check(ProceedingJoinPoint call, Needs needs) throws Throwable {
            if (!allowed) {
                return R.fail("needs " + needs.value());
            }
            return call.proceed();
        }
    }

    @Aspect
    @Order(2000)
    static class Notifier {
        @AfterReturning(pointcut = "@annotation(io.nebis.applications.AdviceTest.Needs)", returning = "result")
        void send(R<?> result) {
            if (result.code() == 200) {
                NOTICES.incrementAndGet();
            }
        }
    }

    @Aspect
    @Order(2000)
    static class Postponing {
        @Around("within(io.nebis.applications..*) && execution(void later(..))")
        void postpone(ProceedingJoinPoint call) {
            postponed = () -> assertDoesNotThrow(() -> call.proceed());
        }
    }

    @EnableMethodSecurity
    static class Guarded {
        @PreAuthorize("hasAuthority('pay')")
        public void pay() { }
    }

    @RestController
    static class Work {
        @PostMapping("/grant")
        @Needs("admin")
        @Idempotent
        public R<Integer> grant(@RequestBody String key) {
            return R.ok(run());
        }

        @CircuitBreaker(name = "bank", fallbackMethod = "fallback")
        @Idempotent(settings = "key-rule=all-parameters")
        public int charge(String key) {
            return run();
        }

        @CircuitBreaker(name = "stock", fallbackMethod = "fallback")
        @Idempotent(effects = "database", settings = "key-rule=all-parameters")
        public int reserve(String key) {
            return run();
        }

        public int fallback(String key, Exception failure) {
            return -1;
        }

        @Idempotent(effects = "database", duplicateHandler = "return", settings = "key-rule=all-parameters")
        public void settle(String key) {
            run();
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public void later(String key) {
            run();
        }

        @Idempotent(keyExpression = "#batch", scope = "public")
        public int load(String batch, List<String> rows) {
            return run();
        }

        @ExceptionHandler
        public R<Void> handle(RepeatSubmitException duplicate) {
            return R.fail(duplicate.getProblem());
        }

        private static int run() {
            during.run();
            return RUNS.incrementAndGet();
        }
    }

    private final String key = App.unique();

    @BeforeAll
    static void start() {
        app = App.start(List.of(Work.class, Gatekeeper.class, Notifier.class, Postponing.class, Guarded.class),
                App.MEMORY, App.EXTERNAL, App.NO_FAILURES, "nebis.idempotent.on-finished=replay");
        work = app.bean(Work.class);
    }

    @AfterAll
    static void stop() {
        app.close();
        SecurityContextHolder.clearContext();
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
        NOTICES.set(0);
        allowed = true;
        during = () -> { };
    }

    @Test
    void anAspectChecksAReplayAndOneWithAnOrderDoesNotActAgain() {
        allowed = false;
        assertThat(app.post("/grant", key).body()).contains("needs admin");
        allowed = true;
        var first = app.post("/grant", key);
        assertReplays(first, app.post("/grant", key));
        allowed = false;
        assertThat(app.post("/grant", key).body()).contains("needs admin");
        assertThat(List.of(RUNS.get(), NOTICES.get())).containsExactly(1, 1);
    }

    @Test
    void aFallbackIsNotAResult() {
        var breaker = app.bean(CircuitBreakerRegistry.class).circuitBreaker("stock");
        breaker.transitionToForcedOpenState();
        assertThat(work.reserve(key)).isEqualTo(-1);
        breaker.transitionToClosedState();
        during = () -> Integer.parseInt("fails");
        assertThat(work.reserve(key)).isEqualTo(-1);
        during = () -> { };
        assertThat(List.of(work.reserve(key), work.reserve(key))).containsExactly(1, 1);
    }

    @Test
    void aFallbackAfterATimeoutDoesNotReleaseTheKey() {
        during = () -> {
            throw new UncheckedIOException(new SocketTimeoutException());
        };
        assertThat(work.charge(key)).isEqualTo(-1);
        assertThatThrownBy(() -> work.charge(key)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
    }

    @Test
    void aMethodThatAnAspectRunsLaterRunsOnce() throws Exception {
        work.later(key);
        Callable<Object> first = postponed;
        work.later(key);
        first.call();
        postponed.call();
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void aDeniedCallRunsOnceItIsAllowed() {
        during = app.bean(Guarded.class)::pay;
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("user", "", "read"));
        assertThatThrownBy(() -> work.settle(key)).isInstanceOf(AccessDeniedException.class);
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("user", "", "pay"));
        work.settle(key);
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void aVoidDuplicateOfUnfinishedWorkThrows() {
        during = () -> assertThatThrownBy(() -> work.settle(key)).hasFieldOrPropertyWithValue("problem", "in-progress");
        work.settle(key);
        work.settle(key);
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void aHandlerForDuplicatesWritesTheBodyAndKeepsTheStatus() {
        List<HttpResponse<String>> duplicates = new CopyOnWriteArrayList<>();
        during = () -> duplicates.add(app.post("/grant", key));
        app.post("/grant", key);
        assertThat(duplicates.get(0).body()).contains("\"msg\":\"in-progress\"");
        assertThat(duplicates.get(0).statusCode()).isEqualTo(409);
    }

    @Test
    void largeArgumentsRun() {
        List<String> rows = Collections.nCopies(6000, "x".repeat(200));
        assertThat(List.of(work.load(key, rows), work.load(key, rows))).containsExactly(1, 1);
    }
}
