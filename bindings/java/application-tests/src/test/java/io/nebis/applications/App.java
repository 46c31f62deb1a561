// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A running web application, and a client for it. */
record App(ConfigurableApplicationContext context) implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);
    static final String EXTERNAL = "nebis.idempotent.effects=external";
    static final String NO_FAILURES = "nebis.idempotent.failure-expression=none";
    static final String MEMORY = "nebis.idempotent.datasources.primary.driver=memory";
    static final String MARIADB = "jdbc:mariadb://" + System.getenv("NEBIS_TEST_MARIADB") + "/app";
    static final String MYSQL = "jdbc:mysql://" + System.getenv("NEBIS_TEST_MYSQL") + "/app";
    static final String POSTGRES = "jdbc:postgresql://" + System.getenv("NEBIS_TEST_POSTGRES") + "/postgres";

    private static final String RETENTION = "nebis.idempotent.record-expire-hours=24";
    private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @EnableAutoConfiguration
    static class Defaults { }

    /** Starts the beans on PostgreSQL, without the example's configuration file. */
    static App start(List<Class<?>> beans, String... properties) {
        return new App(withoutRetention(beans).properties(RETENTION).properties(properties).run());
    }

    static SpringApplicationBuilder withoutRetention(List<Class<?>> beans) {
        return common(Defaults.class).sources(beans.toArray(Class<?>[]::new))
                .properties("spring.config.name=none", "spring.datasource.dynamic.enabled=false",
                        "spring.datasource.url=" + POSTGRES, "spring.datasource.username=app",
                        "spring.datasource.password=app-secret", "spring.datasource.hikari.minimum-idle=1",
                        "nebis.idempotent.datasources.primary.create-schema=true");
    }

    static SpringApplicationBuilder builder(Class<?> application) {
        return common(application).properties(RETENTION);
    }

    private static SpringApplicationBuilder common(Class<?> application) {
        return new SpringApplicationBuilder(application).bannerMode(Banner.Mode.OFF).registerShutdownHook(false)
                .properties("server.port=0", "server.address=127.0.0.1", "logging.level.root=warn",
                        "sa-token.is-print=false", "mybatis-plus.global-config.banner=false",
                        "nebis.idempotent.lock-expire-millis=60s", "nebis.idempotent.budget-millis=20s");
    }

    static String unique() {
        return UUID.randomUUID().toString();
    }

    static void assertReplays(HttpResponse<String> first, HttpResponse<String> second) {
        assertThat(first.headers().firstValue("Idempotency-Replayed")).isEmpty();
        assertThat(second.body()).isEqualTo(first.body());
        assertThat(second.statusCode()).isEqualTo(first.statusCode());
        assertThat(second.headers().allValues("Content-Type")).isEqualTo(first.headers().allValues("Content-Type"));
        assertThat(second.headers().firstValue("Idempotency-Replayed")).as(second.body()).contains("true");
    }

    static void assertProblem(String problem, HttpResponse<String> response) {
        assertThat(response.body()).contains("urn:nebis:problem:" + problem);
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    /** Posts JSON, written with single quotes, unless the headers name another type. */
    HttpResponse<String> post(String path, String body, String... headers) {
        return send(path, body, headers).join();
    }

    CompletableFuture<HttpResponse<String>> send(String path, String body, String... headers) {
        String port = context.getEnvironment().getProperty("local.server.port");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(PATIENCE).header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        for (int i = 0; i < headers.length; i += 2) {
            request.setHeader(headers[i], headers[i + 1]);
        }
        return CLIENT.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    HttpResponse<String> postForm(String path, String fields) {
        return post(path, fields, "Content-Type", "application/x-www-form-urlencoded");
    }

    @Override
    public void close() {
        context.close();
    }
}
