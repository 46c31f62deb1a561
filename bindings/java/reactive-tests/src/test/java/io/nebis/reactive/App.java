// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.http.client.ReactorResourceFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.netty.resources.LoopResources;

/** One application on Netty and PostgreSQL for all tests, and a client for it. */
final class App {
    static final Duration PATIENCE = Duration.ofSeconds(60);
    static final String DATABASE = "postgresql://app:app-secret@" + System.getenv("NEBIS_TEST_POSTGRES") + "/postgres";
    static final String MEMORY = "nebis.idempotent.datasources.primary.driver=memory";

    private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static ConfigurableApplicationContext context;

    private App() { }

    @EnableAutoConfiguration
    static class Defaults {
        /** With the global event loops, a test that closes its own application would stop the shared server. */
        @Bean
        ReactorResourceFactory reactorResourceFactory() {
            ReactorResourceFactory resources = new ReactorResourceFactory();
            resources.setUseGlobalResources(false);
            resources.setLoopResourcesSupplier(() -> LoopResources.create("reactor-http"));
            return resources;
        }
    }

    static SpringApplicationBuilder builder(Class<?>... beans) {
        System.setProperty("reactor.netty.ioWorkerCount", "1");
        return new SpringApplicationBuilder(beans).sources(Defaults.class).bannerMode(Banner.Mode.OFF).properties(
                "server.port=0", "server.address=127.0.0.1", "logging.level.root=warn", "sa-token.is-print=false",
                "spring.r2dbc.url=r2dbc:" + DATABASE, "spring.r2dbc.pool.initial-size=1",
                "nebis.idempotent.service=shop", "nebis.idempotent.record-expire-hours=24",
                "nebis.idempotent.lock-expire-millis=60s", "nebis.idempotent.budget-millis=20s");
    }

    static synchronized <T> T bean(Class<T> type) {
        if (context == null) {
            context = builder(Payments.class, Shop.class, Web.class, WebFluxStepsTest.Checkout.class,
                    WritesTest.Requests.class, SeenEffectsTest.Orders.class, SharedReplaysTest.Cards.class,
                    SharedReplaysTest.Masks.class).properties(
                    "nebis.idempotent.datasources.primary.driver=postgres",
                    "nebis.idempotent.datasources.primary.url=" + DATABASE,
                    "nebis.idempotent.datasources.primary.create-schema=true").run();
            context.getBean(DatabaseClient.class).sql("create table payment (id text primary key)").then().block();
        }
        return context.getBean(type);
    }

    static int port() {
        return bean(Environment.class).getRequiredProperty("local.server.port", Integer.class);
    }

    /** Posts JSON, written with single quotes, unless the headers name another type. */
    static CompletableFuture<HttpResponse<String>> send(String path, String body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port() + path))
                .timeout(PATIENCE).header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        for (int i = 0; i < headers.length; i += 2) {
            request.setHeader(headers[i], headers[i + 1]);
        }
        return CLIENT.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    static HttpResponse<String> post(String path, String body, String... headers) {
        return send(path, body, headers).join();
    }

    static String unique() {
        return UUID.randomUUID().toString();
    }

    static void until(Callable<Boolean> condition) {
        await().atMost(PATIENCE).until(condition);
    }
}
