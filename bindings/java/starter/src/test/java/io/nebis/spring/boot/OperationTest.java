// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;

/** Metrics, health, log, callers and shutdown. */
class OperationTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    static class Slow implements DisposableBean {
        private final CountDownLatch started = new CountDownLatch(1);
        private final CountDownLatch proceed = new CountDownLatch(1);
        private volatile boolean destroyed;

        @Idempotent(bizType = "slow", keyExpression = "#p0")
        public String run(String key) throws InterruptedException {
            started.countDown();
            proceed.await();
            return destroyed ? "too late" : "done";
        }

        public List<CountDownLatch> latches() {
            return List.of(started, proceed);
        }

        @Override
        public void destroy() {
            destroyed = true;
        }
    }

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    @Test
    void micrometerExportsTheEnginesNames() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try (var context = Applications.start(Applications.MEMORY)) {
            context.getBean(EngineMetrics.class).bindTo(registry);
            context.getBean(Applications.Payments.class).pay("a");
            context.getBean(Applications.Payments.class).pay("a");
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(registry.scrape()).contains(
                    "nebis_requests_total{operation=\"payOrder\",outcome=\"replayed\"} 1.0",
                    "nebis_lease_seconds{operation=\"payOrder\"} 10.0", "nebis_build_info{")
                    .containsPattern("nebis_handler_duration_seconds_count\\{operation=\"payOrder\".*} 1\n")
                    .containsPattern("nebis_handler_duration_histogram\\{le=\"\\+Inf\",operation=\"payOrder\".*} 1.0"));
            assertThat(registry.scrape()).doesNotContain("nebis_lease_margin_histogram");
        }
        assertThat(registry.scrape()).as("after the engine is closed").contains("nebis_requests_total");
    }

    @Test
    void healthFollowsTheStore() {
        String url = Applications.newPostgresDatabase();
        String name = url.substring(url.lastIndexOf('/') + 1);
        JdbcTemplate admin = new JdbcTemplate(
                new DriverManagerDataSource(url.replace(name, "postgres"), "admin", "admin-secret"));
        try (var context = Applications.start(Applications.CREATE_SCHEMA, "spring.datasource.username=app",
                "spring.datasource.password=app-secret", "spring.datasource.url=" + url,
                "nebis.idempotent.breaker.open-millis=50")) {
            HealthIndicator health = context.getBean("nebisHealthIndicator", HealthIndicator.class);
            Applications.Payments payments = context.getBean(Applications.Payments.class);
            Callable<Status> afterARequest = () -> {
                catchThrowable(() -> payments.pay(UUID.randomUUID().toString()));
                return health.health(true).getStatus();
            };
            assertThat(health.health().getStatus()).isEqualTo(Status.UP);
            admin.execute("ALTER DATABASE " + name + " ALLOW_CONNECTIONS false");
            admin.queryForList("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = ?", name);
            await().atMost(PATIENCE).until(afterARequest, Status.DOWN::equals);
            assertThat(health.health().getDetails()).containsEntry("unavailable", List.of("primary"));
            admin.execute("ALTER DATABASE " + name + " ALLOW_CONNECTIONS true");
            await().atMost(PATIENCE).until(afterARequest, Status.UP::equals);
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theEnginesLogGoesToSlf4j(CapturedOutput output) {
        Applications.start(Applications.MEMORY, "nebis.idempotent.operations.payOrdr.mode=mark").close();
        assertThat(output.getOut()).containsPattern("WARN.*nebis.idempotent.operations.payOrdr.*did you mean");
        assertThat(output.getOut()).containsPattern("INFO.*io.nebis.engine.*data source opened store=primary");
        assertThat(output.getErr()).doesNotContain("data source opened");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aRefusedRedisLoginIsLogged(CapturedOutput output) {
        try (var context = Applications.start(Applications.MEMORY,
                "spring.data.redis.url=redis://nebis-lock:hunter2@" + Applications.server("REDIS"))) {
            await().atMost(PATIENCE).untilAsserted(() -> {
                context.getBean(Applications.Payments.class).pay(UUID.randomUUID().toString());
                assertThat(output.getOut()).containsPattern("io.nebis.engine.*store=lock.*password");
            });
            assertThat(output.getOut()).doesNotContain("hunter2");
        }
    }

    @Test
    void eachAuthenticatedUserHasItsOwnKeys() {
        try (var context = Applications.start(Applications.MEMORY, "nebis.idempotent.caller-required=true")) {
            Applications.Payments payments = context.getBean(Applications.Payments.class);
            Function<Object, Integer> payAs = user -> {
                SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, "", "USER"));
                return payments.pay("a");
            };
            assertThat(Stream.of("ann", "bob", "ann").map(payAs)).containsExactly(1, 2, 1);
            assertThatThrownBy(() -> payAs.apply(new Object())).hasStackTraceContaining("no stable name");
            SecurityContextHolder.getContext().setAuthentication(
                    new AnonymousAuthenticationToken("key", "ann", AuthorityUtils.createAuthorityList("ANONYMOUS")));
            assertThatThrownBy(() -> payments.pay("a")).isInstanceOfSatisfying(IdempotentException.class,
                    refusal -> assertThat(refusal.getProblem()).isEqualTo("caller-missing"));
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void shutdownNamesTheRecordsThatItGivesUp(@TempDir Path folder, CapturedOutput output) throws Exception {
        var context = Applications.builder(Slow.class).properties(
                "nebis.idempotent.datasources.primary.url=jdbc:sqlite:" + folder.resolve("records.db"),
                Applications.CREATE_SCHEMA, Applications.PER_CALLER, "nebis.idempotent.limits.drain-timeout-millis=1")
                .run();
        Slow slow = context.getBean(Slow.class);
        Thread running = new Thread(new FutureTask<>(() -> slow.run("a")));
        running.start();
        assertThat(slow.latches().get(0).await(60, TimeUnit.SECONDS)).isTrue();
        context.close();
        slow.latches().get(1).countDown();
        running.join();
        assertThat(output.getAll()).containsPattern(
                "gave up on requests that are still running.* operation=slow .*record ids: \\p{XDigit}{16}");
    }

    @Test
    void shutdownWaitsForRunningMethodsAndRecordsThem(@TempDir Path folder) throws Exception {
        String[] properties = {"nebis.idempotent.datasources.primary.url=jdbc:sqlite:" + folder.resolve("records.db"),
            Applications.CREATE_SCHEMA, Applications.PER_CALLER, "nebis.idempotent.limits.drain-timeout-millis=1m"};
        var context = Applications.builder(Slow.class).properties(properties).run();
        Slow slow = context.getBean(Slow.class);
        HealthIndicator health = context.getBean(HealthIndicator.class);
        context.stop();
        context.start();
        FutureTask<String> result = new FutureTask<>(() -> slow.run("a"));
        new Thread(result).start();
        assertThat(slow.latches().get(0).await(60, TimeUnit.SECONDS)).as("runs after a restart").isTrue();
        Thread closing = new Thread(context::close);
        closing.start();
        await().atMost(PATIENCE).until(() -> health.health().getStatus(), Status.OUT_OF_SERVICE::equals);
        slow.latches().get(1).countDown();
        assertThat(result.get()).isEqualTo("done");
        closing.join();
        try (var next = Applications.builder(Slow.class).properties(properties).run()) {
            next.getBean(Slow.class).latches().get(1).countDown();
            assertThat(next.getBean(Slow.class).run("a")).isEqualTo("done");
            assertThat(next.getBean(Slow.class).latches().get(0).getCount()).isEqualTo(1);
        }
    }
}
