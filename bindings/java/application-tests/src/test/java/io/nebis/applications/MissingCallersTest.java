// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Scope;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentJob;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** A scope that finds no caller on its thread shares nothing. */
class MissingCallersTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final Queue<Runnable> SCHEDULED = new ConcurrentLinkedQueue<>();
    private static final Queue<String> EFFECTS = new ConcurrentLinkedQueue<>();
    private static final Executor PLAIN_THREADS = task -> new Thread(task).start();
    private static volatile Supplier<String> work;
    private static volatile boolean passesRequest;
    private static App app;
    private static App withoutNebis;

    private final String number = App.unique();

    static class Invoices {
        @Idempotent(bizType = "issue", keyExpression = "#number", scope = Scope.CALLER, recordExpireHours = 1)
        public String issue(String number) {
            EFFECTS.add(number);
            return App.unique();
        }

        @Idempotent(bizType = "close", keyExpression = "#number", scope = Scope.TENANT, recordExpireHours = 1)
        public String close(String number) {
            return App.unique();
        }

        @Idempotent(bizType = "claim", keyExpression = "#coupon", scope = Scope.CALLER, recordExpireHours = 1)
        public void claim(String coupon) {
            EFFECTS.add(coupon);
        }
    }

    @EnableAsync
    @EnableScheduling
    static class Background {
        @Async("applicationTaskExecutor")
        public CompletableFuture<String> later(Supplier<String> call) {
            return CompletableFuture.completedFuture(call.get());
        }

        @Scheduled(fixedDelay = 20)
        public void poll() {
            for (Runnable task = SCHEDULED.poll(); task != null; task = SCHEDULED.poll()) {
                task.run();
            }
        }
    }

    static class Tenants {
        @Bean
        IdempotentCallerResolver tenants() {
            return new IdempotentCallerResolver() {
                @Override
                public String principal() {
                    if ("strict".equals(TENANT.get())) {
                        throw new IllegalStateException("no login");
                    }
                    return TENANT.get() == null ? null : "admin";
                }

                @Override
                public String tenant() {
                    return TENANT.get();
                }
            };
        }

        @Bean
        TaskDecorator passRequest() {
            return task -> {
                RequestAttributes request = passesRequest ? RequestContextHolder.getRequestAttributes() : null;
                return () -> {
                    RequestContextHolder.setRequestAttributes(request);
                    task.run();
                    RequestContextHolder.resetRequestAttributes();
                };
            };
        }
    }

    @RestController
    static class Routes {
        @Autowired
        @Qualifier("applicationTaskExecutor")
        Executor pool;

        @PostMapping("/work")
        public String work(@RequestHeader(name = "Site", required = false) String site) {
            return asTenant(site, work);
        }
    }

    @BeforeAll
    static void start() {
        app = start(true);
        withoutNebis = start(false);
    }

    /** Without the guard, old keys never end. */
    private static App start(boolean enabled) {
        return App.start(List.of(Invoices.class, Background.class, Tenants.class, Routes.class), App.EXTERNAL,
                "nebis.idempotent.service=missing-callers", "nebis.idempotent.key-rule-guard=false",
                "spring.task.execution.mode=force", "nebis.idempotent.enabled=" + enabled);
    }

    @AfterAll
    static void stop() {
        app.close();
        withoutNebis.close();
    }

    private static String asTenant(String tenant, Supplier<String> call) {
        TENANT.set(tenant);
        try {
            return call.get();
        } finally {
            TENANT.remove();
        }
    }

    /** Returns the value, or the problem. */
    private static String on(Executor threads, Supplier<String> call) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return call.get();
            } catch (IdempotentException refusal) {
                return refusal.getProblem() + ": " + refusal.getMessage();
            }
        }, threads).orTimeout(App.PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }

    private static Executor pool(App side) {
        return side.bean(Routes.class).pool;
    }

    private static String request(App side, Supplier<String> call, String... headers) {
        work = call;
        var response = side.post("/work", "", headers);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    private Supplier<String> issue(App side) {
        return () -> side.bean(Invoices.class).issue(number);
    }

    private long effects() {
        return EFFECTS.stream().filter(number::equals).count();
    }

    @ParameterizedTest
    @ValueSource(strings = {"executor", "async", "nested"})
    void eachTenantHasItsOwnKeysInATask(String way) {
        for (App side : List.of(withoutNebis, app)) {
            Supplier<String> call = Map.<String, Supplier<String>>of("executor", () -> on(pool(side), issue(side)),
                    "async", () -> side.bean(Background.class).later(issue(side)).join(),
                    "nested", () -> on(pool(side), () -> on(pool(side), issue(side)))).get(way);
            String first = request(side, call, "Site", "a");
            assertThat(request(side, call, "Site", "b")).isNotEqualTo(first);
            if (side == app) {
                assertThat(request(side, call, "Site", "a")).isEqualTo(first);
                assertThat(request(side, issue(side), "Site", "a")).isEqualTo(first);
            }
        }
        assertThat(effects()).isEqualTo(4);
    }

    @Test
    void aTaskKeepsItsCallerAfterItsRequestHasEnded() {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        CompletableFuture<String> late = new CompletableFuture<>();
        request(app, () -> {
            late.completeAsync(() -> answered.thenApply(unused -> "").join() + issue(app).get(), pool(app));
            return "accepted";
        }, "X-Tenant-Id", "a");
        answered.complete(null);
        String first = late.join();
        assertThat(request(app, issue(app), "X-Tenant-Id", "a")).isEqualTo(first);
        assertThat(request(app, () -> on(pool(app), issue(app)), "X-Tenant-Id", "b")).isNotEqualTo(first);
        assertThat(effects()).isEqualTo(2);
    }

    @Test
    void aTaskMaySetItsOwnTenant() {
        String first = request(app, () -> on(pool(app), () -> asTenant("b", issue(app))), "Site", "a");
        assertThat(request(app, () -> asTenant("b", issue(app)), "Site", "a")).isEqualTo(first);
    }

    @Test
    void aResolverMayThrowOnThePoolsThread() {
        String first = request(app, () -> on(pool(app), () -> asTenant("strict", issue(app))), "Site", "a");
        assertThat(request(app, issue(app), "Site", "a")).isEqualTo(first);
    }

    @Test
    void aPlainThreadIsRefused() {
        assertThat(request(app, () -> on(PLAIN_THREADS, issue(app)), "Site", "a")).startsWith("misconfigured: ")
                .contains("operation 'issue'", "IdempotentJob.run");
        assertThat(on(PLAIN_THREADS, () -> on(pool(app), issue(app)))).startsWith("misconfigured: ");
        assertThat(on(PLAIN_THREADS, () -> app.bean(Invoices.class).close(number))).contains("neither a tenant");
        assertThat(effects()).isZero();
        request(withoutNebis, () -> on(PLAIN_THREADS, issue(withoutNebis)), "Site", "a");
        assertThat(effects()).isOne();
    }

    @Test
    void jobsNeedNoCaller() {
        String first = issue(app).get();
        assertThat(List.of(on(SCHEDULED::add, issue(app)), on(SCHEDULED::add, () -> on(pool(app), issue(app))),
                on(PLAIN_THREADS, () -> IdempotentJob.call(issue(app))),
                request(app, () -> on(pool(app), () -> IdempotentJob.call(issue(app))), "Site", "a")))
                .containsOnly(first);
        assertThat(effects()).isOne();
    }

    /** A job in a task has the key that release 0.8.0 gave to any task. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetryAcrossTheUpgradeDoesNotRunAgain(boolean hasRequest) {
        passesRequest = hasRequest;
        try {
            Supplier<String> call = () -> app.bean(Invoices.class).issue(number);
            String first = request(app, () -> on(pool(app), () -> IdempotentJob.call(call)), "Site", "a",
                    "X-User-Id", "7");
            String retry = request(app, () -> on(pool(app), call), "Site", "a", "X-User-Id", "7");
            assertThat(EFFECTS).as(retry).containsOnlyOnce(number);
            if (!hasRequest) {
                assertThat(retry).isEqualTo(first);
            }
        } finally {
            passesRequest = false;
        }
    }

    @Test
    void anUnknownUserIsNotToldThatAnothersWorkIsItsOwn() {
        for (App side : List.of(withoutNebis, app)) {
            EFFECTS.clear();
            Supplier<String> claim = () -> {
                side.bean(Invoices.class).claim(number);
                return "claimed";
            };
            request(side, claim, "X-Token", "ann");
            if (side == app) {
                request(side, claim, "X-Token", "ann");
                assertProblem("other-credential", side.post("/work", "", "X-Token", "bob"));
            } else {
                request(side, claim, "X-Token", "bob");
            }
            assertThat(effects()).isEqualTo(side == app ? 1 : 2);
        }
    }
}
