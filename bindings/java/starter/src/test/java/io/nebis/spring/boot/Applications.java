// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.core.IdempotentConfiguration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Starts small applications with only the auto-configurations that a test names. */
public final class Applications {
    public static final String MEMORY = "nebis.idempotent.datasources.primary.driver=memory";
    public static final String EXTERNAL = "nebis.idempotent.effects=external";
    public static final String PER_CALLER = "nebis.idempotent.scope=caller";
    public static final String CREATE_SCHEMA = "nebis.idempotent.datasources.primary.create-schema=true";

    private Applications() { }

    @ImportAutoConfiguration({AopAutoConfiguration.class, NebisEngineAutoConfiguration.class,
        IdempotentConfiguration.class})
    static class Starter { }

    /** Counts its runs. */
    public static class Payments {
        private final AtomicInteger runs = new AtomicInteger();

        @Idempotent(bizType = "payOrder", keyExpression = "#p0", scope = "caller")
        public int pay(String order) {
            return runs.incrementAndGet();
        }
    }

    public static SpringApplicationBuilder builder(Class<?>... sources) {
        return new SpringApplicationBuilder(sources).sources(Starter.class, Payments.class).web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF).logStartupInfo(false).registerShutdownHook(false)
                .properties(EXTERNAL).initializers(Applications::addPatience, Applications::addRetention);
    }

    /** States the retention that a key from the arguments needs, unless the test has its own. */
    public static void addRetention(ConfigurableApplicationContext context) {
        if (!Binder.get(context.getEnvironment()).bind("nebis.idempotent.record-expire-millis", String.class)
                .isBound()) {
            context.getEnvironment().getPropertySources().addLast(
                    new MapPropertySource("retention", Map.of("nebis.idempotent.record-expire-hours", "24")));
        }
    }

    /** Gives a store on a busy machine more time. A test about a limit sets it, and then keeps its own value. */
    public static void addPatience(ConfigurableApplicationContext context) {
        Binder binder = Binder.get(context.getEnvironment());
        if (binder.bind("nebis.idempotent.datasources.primary.driver", String.class).orElse("").equals("memory")) {
            return;
        }
        Map<String, Object> limits = new HashMap<>(Map.of("nebis.idempotent.limits.start-timeout-millis", "60s"));
        if (!binder.bind("nebis.idempotent.lock-expire-millis", String.class).isBound()) {
            limits.put("nebis.idempotent.budget-millis", "9s");  // it must be shorter than the lease
        }
        limits.keySet().removeIf(name -> binder.bind(name, String.class).isBound());
        context.getEnvironment().getPropertySources().addLast(new MapPropertySource("patience", limits));
    }

    /** Creates a PostgreSQL database that no other test uses, and returns its JDBC URL. */
    public static String newPostgresDatabase() {
        String server = "jdbc:postgresql://" + server("POSTGRES");
        String name = "test_" + UUID.randomUUID().toString().replace("-", "");
        new JdbcTemplate(new DriverManagerDataSource(server + "/postgres", "admin", "admin-secret"))
                .execute("CREATE DATABASE " + name + " OWNER app");
        return server + "/" + name;
    }

    /** Creates a database with the rows of old-records.sql, as if they were written now. Its URL has the login. */
    public static String databaseWithOldRecords() {
        String url = newPostgresDatabase() + "?user=app&password=app-secret";
        DataSource database = new DriverManagerDataSource(url);
        new ResourceDatabasePopulator(new ClassPathResource("META-INF/nebis/sql/postgres/schema.sql"),
                new ClassPathResource("META-INF/nebis/sql/postgres/admin.sql"),
                new ClassPathResource("old-records.sql")).execute(database);
        new JdbcTemplate(database).update("""
                UPDATE idempotent_record SET create_time = now - update_time + create_time, lease_expire_time = now,
                    expire_time = now - update_time + expire_time, update_time = now
                FROM (SELECT ? AS now) clock""", System.currentTimeMillis());
        return url;
    }

    public static ConfigurableApplicationContext start(String... properties) {
        return builder().properties(properties).run();
    }

    /** Returns the description and the action that Spring Boot prints when the start fails. */
    public static String failure(SpringApplicationBuilder application) {
        FailureAnalysis analysis = new NebisFailureAnalyzer().analyze(catchThrowable(() -> application.run().close()));
        assertThat(analysis).as("the analysis of the failed start").isNotNull();
        return analysis.getDescription() + "\n" + analysis.getAction();
    }

    /** Returns a variable of tools/servers, such as the address of a server. */
    public static String server(String name) {
        return Objects.requireNonNull(System.getenv("NEBIS_TEST_" + name), "run this test with tools/servers: " + name);
    }

    /** Asserts that a payment runs in one instance, and that a second instance replays it. */
    public static void assertSharesRecords(Supplier<SpringApplicationBuilder> application) {
        String order = UUID.randomUUID().toString();
        try (ConfigurableApplicationContext first = application.get().run();
                ConfigurableApplicationContext second = application.get().run()) {
            first.getBean(Payments.class).pay(order + "-other");
            assertThat(first.getBean(Payments.class).pay(order)).isEqualTo(2);
            assertThat(second.getBean(Payments.class).pay(order)).isEqualTo(2);
            assertThat(first.getBean(NativeEngine.class).metrics())
                    .contains("nebis_fail_open_total{operation=\"payOrder\"} 0");
        }
    }

    /** Asserts that the instance has sent requests to its lock service. */
    public static void assertUsesRedisLocks(SpringApplicationBuilder application) {
        try (ConfigurableApplicationContext context = application.properties(MEMORY, "nebis.idempotent.fail-open=false")
                .run()) {
            assertThat(context.getBean(NebisSettings.class).get("lock.driver")).isEqualTo("redis");
            assertThat(context.getBean(Payments.class).pay(UUID.randomUUID().toString())).isEqualTo(1);
        }
    }
}
