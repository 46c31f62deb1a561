// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import io.nebis.spring.boot.NebisSettings;
import io.nebis.spring.core.IdempotentConfiguration;
import io.nebis.spring.jdbc.LocalTransactionConfiguration;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** A small application on one DataSource, with a record table of its own. */
record Shop(ConfigurableApplicationContext context) implements AutoCloseable {
    static final String AUTO = "nebis.connections=";
    static final int PROCESSING = 0;
    static final int SUCCESS = 1;

    @ImportAutoConfiguration({AopAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
        TransactionAutoConfiguration.class, NebisEngineAutoConfiguration.class, IdempotentConfiguration.class,
        LocalTransactionConfiguration.class})
    static class Starter { }

    /** Each run returns a new receipt. */
    static class Orders {
        private final AtomicReference<Runnable> next = new AtomicReference<>(() -> { });

        public void onNextRun(Runnable work) {
            next.set(work);
        }

        @Idempotent(bizType = "ship", effects = "external", keyExpression = "#p0")
        public String ship(String order) {
            return run();
        }

        @Idempotent(bizType = "pay", keyExpression = "#p0")
        @Transactional
        public String pay(String order) {
            return run();
        }

        private String run() {
            next.getAndSet(() -> { }).run();
            return "收据 " + UUID.randomUUID();
        }
    }

    static String unique() {
        return "b" + UUID.randomUUID().toString().substring(0, 8);
    }

    static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(60)).pollDelay(Duration.ZERO).dontCatchUncaughtExceptions();
    }

    static Shop start(DataSource source, String... properties) {
        return start(new SpringApplicationBuilder().initializers(starting -> ((GenericApplicationContext) starting)
                .registerBean("dataSource", DataSource.class, () -> source,
                        bean -> bean.setDestroyMethodName(AbstractBeanDefinition.INFER_METHOD))), properties);
    }

    static Shop start(SpringApplicationBuilder application, String... properties) {
        return new Shop(application.sources(Starter.class, Orders.class).bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties("nebis.connections=application", "name=" + unique(),
                        "nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none",
                        "nebis.idempotent.datasources.primary.create-schema=true", "nebis.idempotent.scope=public",
                        "nebis.idempotent.table-name=${name}", "nebis.idempotent.service=${name}",
                        "nebis.idempotent.lock.driver=none", "nebis.idempotent.limits.start-timeout-millis=60s",
                        "nebis.idempotent.lock-expire-millis=30s", "nebis.idempotent.budget-millis=20s",
                        "nebis.idempotent.record-expire-hours=24")
                .properties(properties).run());
    }

    Orders orders() {
        return context.getBean(Orders.class);
    }

    String table() {
        return context.getEnvironment().getProperty("name");
    }

    boolean usesJdbc() {
        return context.getBean(NebisSettings.class).usesHost("datasources.primary");
    }

    List<Integer> statuses(JdbcTemplate observer) {
        return observer.queryForList("SELECT status FROM " + table(), Integer.class);
    }

    void assertWorks() {
        String order = unique();
        String receipt = orders().ship(order);
        // A result that meets a slow renewal is recorded after its call has returned.
        String replay = await().pollInSameThread().ignoreExceptionsInstanceOf(IdempotentException.class)
                .until(() -> orders().ship(order), Objects::nonNull);
        assertThat(replay).isEqualTo(receipt).isNotEqualTo(orders().ship(unique()));
        assertThat(orders().pay(order)).isEqualTo(orders().pay(order));
    }

    @Override
    public void close() {
        context.close();
    }
}
