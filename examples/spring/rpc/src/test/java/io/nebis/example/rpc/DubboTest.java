// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.example.rpc.stock.StockApi;
import io.nebis.example.rpc.stock.StockService;
import io.nebis.spring.Idempotent;
import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashReport;
import io.nebis.spring.test.CrashTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.dubbo.config.annotation.DubboService;
import org.apache.dubbo.rpc.AsyncContext;
import org.apache.dubbo.rpc.RpcContext;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.annotation.Transactional;

/** Two providers on each of Dubbo's protocols. The consumers know nothing of Nebis. */
@Tag("rpc")
class DubboTest {
    private static volatile Runnable pause = () -> { };

    private final FrameworkModel consumers = new FrameworkModel();
    private final List<ConfigurableApplicationContext> providers = new ArrayList<>();
    private final String order = UUID.randomUUID().toString();

    @DubboService
    static class ByContent implements StockApi {
        @Autowired Ledger ledger;

        @Override
        @Transactional
        @Idempotent(bizType = "dubbo", effects = "database", keyExpression = "#orderId", scope = "caller")
        public String deduct(String orderId, int product, int quantity) {
            pause.run();
            return ledger.add("stock", orderId);
        }
    }

    @DubboService
    static class Asynchronous implements StockApi {
        @Override
        @Idempotent(bizType = "dubboAsync", effects = "external", keyExpression = "#orderId", scope = "public")
        public String deduct(String orderId, int product, int quantity) {
            AsyncContext reply = RpcContext.startAsync();
            new Thread(() -> reply.write(quantity > 0 ? UUID.randomUUID().toString()
                    : new IllegalStateException("no reply from the warehouse"))).start();
            return null;
        }
    }

    @AutoConfigureCrashTest
    static class WithCrashTest { }

    /** Starts a provider, and returns its URL. */
    private String provide(String protocol, List<Class<?>> beans, String... settings) {
        int port = Apps.freePort();
        providers.add(Apps.start(List.of(Apps.DUBBO), beans, Stream.concat(Stream.of("dubbo.protocol.name=" + protocol,
                "dubbo.protocol.port=" + port), Stream.of(settings)).toArray(String[]::new)));
        return protocol + "://" + Apps.LOOPBACK + ":" + port;
    }

    private StockApi consumer(String urls) {
        return Apps.consumer(consumers, StockApi.class, urls, Apps.PATIENCE, 0);
    }

    private String deductFor(String tenant, StockApi stock, String orderId) {
        RpcContext.getClientAttachment().setAttachment("tenant-id", tenant);
        return stock.deduct(orderId, 1, 1);
    }

    @AfterEach
    void stop() {
        pause = () -> { };
        consumers.destroy();
        providers.forEach(ConfigurableApplicationContext::close);
    }

    @ParameterizedTest
    @ValueSource(strings = {"dubbo", "tri"})
    void retriesTenantsAndRefusals(String protocol) {
        List<Class<?>> beans = List.of(Exported.class, ByContent.class);
        String urls = provide(protocol, beans) + ";" + provide(protocol, beans, "nebis.idempotent.wait-millis=100");
        StockApi stock = consumer(urls);

        String first = deductFor("a", stock, order);
        assertThat(deductFor("a", stock, order)).isEqualTo(first);
        assertThat(RpcContext.getClientResponseContext().getAttachment("idempotency-replayed")).isEqualTo("true");
        assertThat(deductFor("b", stock, order)).isNotEqualTo(first);

        RpcContext.getClientAttachment().setAttachment("tenant-id", "a");
        assertThatThrownBy(() -> stock.deduct(order, 1, 2)).isExactlyInstanceOf(RuntimeException.class)
                .hasMessageStartingWith("urn:nebis:problem:mismatch ");

        // The first try outlasts its time-out, and ends only after several retries.
        int before = Exported.CALLS.get();
        pause = () -> await().atMost(Apps.PATIENCE).until(() -> Exported.CALLS.get() >= before + 4);
        StockApi impatient = Apps.consumer(consumers, StockApi.class, urls, Duration.ofMillis(500), 100);
        // Triple has two timers for one timeout, and does not retry if the second one fires first.
        String value = await().atMost(Apps.PATIENCE)
                .ignoreExceptionsMatching(failure -> failure.toString().contains("DEADLINE_EXCEEDED"))
                .until(() -> impatient.deduct(order + "-slow", 1, 1), Objects::nonNull);
        assertThat(stock.deduct(order + "-slow", 1, 1)).isEqualTo(value);
        assertThat(Apps.effects(providers.get(0), order + "-slow")).isOne();
    }

    @Test
    void aRetryFindsTheKeyThatAllTenantsShared() {
        Apps.loadRecords("records-of-dubbo.sql");
        StockApi stock = consumer(provide("dubbo", List.of(Exported.class, ByContent.class),
                "nebis.idempotent.service=upgraded"));
        ConfigurableApplicationContext app = providers.get(0);

        assertThat(deductFor("a", stock, "of-a-tenant")).isEqualTo("95206da2-15ad-4619-8b45-5806f5ffb57d");
        assertThatThrownBy(() -> deductFor("b", stock, "of-a-tenant")).hasMessageContaining("other-credential");
        assertThatThrownBy(() -> deductFor("a", stock, "of-nobody")).hasMessageContaining("other-credential");
        assertThat(List.of(Apps.effects(app, "of-a-tenant"), Apps.effects(app, "of-nobody"))).containsOnly(0L);

        deductFor("a", stock, order);
        assertThat(Apps.number(app, "SELECT count(*) FROM idempotent_record WHERE trace_id = ?",
                "||dubbo@upgraded|" + order)).as("a record under the old key").isZero();
    }

    @Test
    void theReplyOfAnAsynchronousMethodIsItsResult() {
        StockApi stock = consumer(provide("dubbo", List.of(Exported.class, Asynchronous.class)));
        assertThat(stock.deduct(order, 1, 1)).isNotNull().isEqualTo(stock.deduct(order, 1, 1));
        assertThatThrownBy(() -> stock.deduct(order + "-2", 1, 0)).hasMessageContaining("outcome-unknown");
        assertThatThrownBy(() -> stock.deduct(order + "-2", 1, 0)).hasMessageContaining("outcome-unknown");
    }

    @Test
    void theRecipePassesTheCrashTest() {
        StockApi stock = consumer(provide("dubbo", List.of(Exported.class, StockService.class, WithCrashTest.class)));
        ConfigurableApplicationContext app = providers.get(0);
        CrashReport report = app.getBean(CrashTest.class).of(key -> stock.deduct(key, 1, 2))
                .effect("stock", () -> Apps.number(app, "SELECT stock FROM rpc_products WHERE id = 1"))
                .timeout(Apps.PATIENCE).forbidOperator().verify();
        assertThat(report.rows()).anyMatch(row -> row.scenario().startsWith("die"));
    }
}
