// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpServer;
import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.http.RequestEntity;
import org.springframework.http.client.BufferingClientHttpRequestFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/** A bank, and a shop that runs both with and without Nebis. */
@SuppressWarnings("removal") // RestTemplate, which applications still use
abstract class SeenEffectsFixture {
    static final List<String> CHARGES = new CopyOnWriteArrayList<>();
    static HttpServer bank;
    static App protectedApp;
    static App withoutNebis;
    static volatile App app;
    static volatile Executable work;
    static volatile Executable secondStep;

    String key;

    static class Beans {
        @Bean
        RestTemplate plainTemplate() {
            return new RestTemplate();
        }

        @Bean
        RestTemplate bufferingTemplate() {
            return new RestTemplate(new BufferingClientHttpRequestFactory(new SimpleClientHttpRequestFactory()));
        }

        @Bean
        AbandonedCallback resume() {
            return request -> AbandonedAction.RESUME;
        }

        @Bean
        RestClient client() {
            return RestClient.create();
        }
    }

    static class Orders {
        @Autowired Bank steps;

        @Idempotent(bizType = "seenPlain", effects = "database", keyExpression = "#key", scope = "public")
        public void plain(String key) throws Throwable {
            work.execute();
        }

        @Transactional
        @Idempotent(bizType = "seenAtomic", effects = "database", keyExpression = "#key", scope = "public",
                retryableExceptions = IOException.class)
        public void atomic(String key) throws Throwable {
            work.execute();
        }

        @Transactional
        @Idempotent(bizType = "seenInside", effects = "database", keyExpression = "#key", scope = "public",
                retryableExceptions = IOException.class, settings = "claim=inside")
        public void inside(String key) throws Throwable {
            work.execute();
        }

        @Transactional
        @Idempotent(bizType = "seenExecute", effects = "database", keyExpression = "#key", scope = "public",
                retryableExceptions = IOException.class, mode = "execute")
        public void execute(String key) throws Throwable {
            work.execute();
        }

        @Idempotent(bizType = "seenMarking", effects = "external", keyExpression = "#key", scope = "public",
                marksEffectStart = true)
        public void marking(String key) throws Throwable {
            work.execute();
        }

        @Idempotent(bizType = "seenExternal", effects = "external", keyExpression = "#key", scope = "public")
        public void external(String key) throws Throwable {
            work.execute();
        }

        @Idempotent(bizType = "seenSteps", keyExpression = "#key", scope = "public", steps = {"reserve", "ship"})
        public void steps(String key) throws Throwable {
            steps.reserve(key);
            work.execute();
            steps.ship();
        }

        @Idempotent(bizType = "seenResumed", keyExpression = "#key", scope = "public", steps = "reserve",
                onAbandoned = "resume")
        public void resumed(String key) throws Throwable {
            steps.reserve(key);
            work.execute();
        }
    }

    static class Bank {
        @Idempotent(bizType = "seenCharge", effects = "external", keyExpression = "#id", scope = "public")
        public void charge(String id, String order, boolean isDeclined) {
            if (isDeclined) {
                throw new NotExecutedException("declined");
            }
            CHARGES.add(order);
        }

        @Transactional
        @IdempotentStep(value = "reserve", effects = "database")
        public void reserve(String order) {
            write("reserved " + order);
        }

        @IdempotentStep(value = "ship", effects = "external")
        public void ship() throws Throwable {
            secondStep.execute();
        }
    }

    static class Contradiction {
        @Transactional(noRollbackFor = IOException.class)
        @Idempotent(bizType = "seenBoth", effects = "database", keyExpression = "#key", scope = "public",
                retryableExceptions = IOException.class)
        public void debit(String key) throws IOException { }
    }

    @BeforeAll
    static void start() throws IOException {
        bank = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        bank.createContext("/", exchange -> {
            CHARGES.add(exchange.getRequestURI().getPath().substring(1));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        bank.start();
        List<Class<?>> beans = List.of(Beans.class, Orders.class, Bank.class, SeenClientsTest.Gateway.class);
        protectedApp = start(beans, true);
        withoutNebis = start(beans, false);
        protectedApp.bean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS seen_rows (entry VARCHAR(64))");
    }

    static App start(List<Class<?>> beans, boolean enabled) {
        return App.start(beans, "spring.main.web-application-type=none", "nebis.idempotent.enabled=" + enabled,
                "nebis.idempotent.record-expire-hours=24");
    }

    @AfterAll
    static void stop() {
        protectedApp.close();
        withoutNebis.close();
        bank.stop(0);
    }

    @BeforeEach
    void reset() {
        app = protectedApp;
        key = App.unique();
        secondStep = () -> { };
    }

    void assertRepeatedOnlyWithoutNebis(String method, Executable effect) {
        reset();
        app = withoutNebis;
        fail(method, effect);
        assertThat(retry(method, effect)).isNull();
        assertThat(effects()).isEqualTo(2);
        reset();
        fail(method, effect);
        assertHeld(retry(method, effect));
        assertThat(effects()).isOne();
    }

    void assertRetryRuns(String method, Executable noEffect) {
        reset();
        fail(method, noEffect);
        assertThat(retry(method, () -> { })).isNull();
    }

    static void assertHeld(Throwable ofRetry) {
        assertThat(ofRetry).isInstanceOfSatisfying(IdempotentException.class,
                refusal -> assertThat(refusal.getProblem()).isEqualTo("outcome-unknown"));
    }

    void fail(String method, Executable before) {
        assertThat(retry(method, () -> {
            before.execute();
            throw new IllegalStateException("no stock");
        })).hasMessage("no stock");
    }

    /** Returns the exception, or null. */
    Throwable retry(String method, Executable body) {
        work = body;
        return catchThrowable(() -> call(method));
    }

    void call(String method) throws Throwable {
        Orders orders = app.bean(Orders.class);
        switch (method) {
            case "plain" -> orders.plain(key);
            case "atomic" -> orders.atomic(key);
            case "inside" -> orders.inside(key);
            case "execute" -> orders.execute(key);
            case "marking" -> orders.marking(key);
            case "external" -> orders.external(key);
            case "resumed" -> orders.resumed(key);
            default -> orders.steps(key);
        }
    }

    void post(String client, Map<String, String> headers) {
        if ("builder".equals(client) || "client".equals(client)) {
            RestClient rest = "client".equals(client) ? app.bean(RestClient.class)
                    : app.bean(RestClient.Builder.class).build();
            rest.post().uri(url()).headers(all -> headers.forEach(all::set)).retrieve().toBodilessEntity();
            return;
        }
        RestTemplate template = "templateBuilder".equals(client) ? app.bean(RestTemplateBuilder.class).build()
                : app.context().getBean(client, RestTemplate.class);
        template.exchange(RequestEntity.post(url()).headers(all -> headers.forEach(all::set)).body("5"), Void.class);
    }

    String url() {
        return "http://127.0.0.1:" + bank.getAddress().getPort() + "/" + key;
    }

    /** Each call has a new id, as when the order is created in the same attempt. */
    void charge(boolean isDeclined) {
        app.bean(Bank.class).charge(App.unique(), key, isDeclined);
    }

    void writeAndAskForRetry() throws IOException {
        write(key);
        throw new IOException("try again");
    }

    static void write(String entry) {
        app.bean(JdbcTemplate.class).update("INSERT INTO seen_rows VALUES (?)", entry);
    }

    static CompletableFuture<Void> onExecutor(Runnable task) {
        return CompletableFuture.runAsync(task, app.bean(ThreadPoolTaskExecutor.class));
    }

    static void withoutEffect(Runnable part) {
        IdempotentContext.current().withoutEffect(part);
    }

    static void rollBackAround(Runnable part) {
        app.bean(TransactionTemplate.class).executeWithoutResult(status -> {
            part.run();
            status.setRollbackOnly();
        });
    }

    int rows() {
        return app.bean(JdbcTemplate.class)
                .queryForObject("SELECT count(*) FROM seen_rows WHERE entry = ?", Integer.class, key);
    }

    long effects() {
        return rows() + CHARGES.stream().filter(key::equals).count();
    }
}
