// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.NativeEngine;
import io.nebis.example.rpc.stock.StockApi;
import io.nebis.spring.Idempotent;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.annotation.DubboService;
import org.apache.dubbo.config.spring.context.annotation.DubboComponentScan;
import org.apache.dubbo.rpc.AsyncContext;
import org.apache.dubbo.rpc.RpcContext;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** Services that Dubbo's own scan exports from bean methods, and that call each other. */
@Tag("rpc")
class DubboCallsTest {
    private static final FrameworkModel CONSUMERS = new FrameworkModel();
    private static ConfigurableApplicationContext app;
    private static String url;
    private static volatile Supplier<String> work;

    private final String order = UUID.randomUUID().toString();

    public interface Orders {
        String place(String order);
    }

    public interface Lines {
        String add(String order);
    }

    public interface Caches {
        String clear(String name);
    }

    static class ProtectedStock implements StockApi {
        @Override
        @Idempotent(bizType = "belowFacade", effects = "external", keyExpression = "#orderId", scope = "public")
        public String deduct(String orderId, int product, int quantity) {
            return work.get();
        }
    }

    record Facade(Ledger ledger, StockApi below) implements StockApi {
        @Override
        public String deduct(String orderId, int product, int quantity) {
            ledger.add("fee", orderId);
            return below.deduct(orderId, product, quantity);
        }
    }

    static class OrderService implements Orders {
        @Override
        @Idempotent(bizType = "place", effects = "external", keyFromHeader = "X-Order-Key", scope = "public")
        public String place(String order) {
            return work.get();
        }
    }

    static class LineService implements Lines {
        @Autowired Ledger ledger;

        @Override
        @Transactional
        @Idempotent(bizType = "line", effects = "database", keyFromHeader = "X-Order-Key", scope = "caller")
        public String add(String order) {
            return ledger.add("line", order);
        }
    }

    static class CacheService implements Caches {
        @Override
        @Idempotent(bizType = "clear", effects = "external", scope = "public", settings = "key-rule=all-parameters")
        public String clear(String name) {
            return name;
        }
    }

    @RestController
    static class Checkout {
        @PostMapping("/checkout")
        public String checkout() {
            return work.get();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @DubboComponentScan("io.nebis.example.rpc.calls")
    static class Services {
        @Bean
        ProtectedStock below() {
            return new ProtectedStock();
        }

        @Bean
        @DubboService
        StockApi facade(Ledger ledger, ProtectedStock below) {
            return new Facade(ledger, below);
        }

        @Bean
        @DubboService
        Orders orders() {
            return new OrderService();
        }

        @Bean
        @DubboService
        Lines lines() {
            return new LineService();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @DubboComponentScan("io.nebis.example.rpc.calls")
    static class Broadcasts {
        @Bean
        @DubboService(cluster = "broadcast")
        Caches caches() {
            return new CacheService();
        }
    }

    @BeforeAll
    static void start() {
        Apps.loadRecords("record-of-a-line.sql");
        int port = Apps.freePort();
        app = Apps.start(List.of(Apps.DUBBO), List.of(Services.class, Checkout.class), "dubbo.protocol.port=" + port,
                "spring.main.web-application-type=servlet", "server.port=0");
        url = "dubbo://" + Apps.LOOPBACK + ":" + port;
    }

    @AfterAll
    static void stop() {
        CONSUMERS.destroy();
        app.close();
    }

    private static <T> T remote(Class<T> type) {
        return Apps.consumer(CONSUMERS, type, url, Apps.PATIENCE, 0);
    }

    private static void attach(String... namesAndValues) {
        for (int i = 0; i < namesAndValues.length; i += 2) {
            RpcContext.getClientAttachment().setAttachment(namesAndValues[i], namesAndValues[i + 1]);
        }
    }

    private String place(Orders orders, String key) {
        attach("X-Order-Key", key);
        return orders.place(order);
    }

    /** Starts a call whose method runs until the returned future is completed. */
    private static CompletableFuture<String> occupy(Runnable call) {
        CompletableFuture<String> result = new CompletableFuture<>();
        CompletableFuture<Void> entered = new CompletableFuture<>();
        work = () -> {
            entered.complete(null);
            return result.join();
        };
        new Thread(call).start();
        entered.orTimeout(Apps.PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
        return result;
    }

    @Test
    void aDuplicateDoesNotRepeatAFacade() {
        StockApi stock = remote(StockApi.class);
        CompletableFuture<String> first = occupy(() -> stock.deduct(order, 1, 1));
        assertThatThrownBy(() -> stock.deduct(order, 1, 1)).hasMessageStartingWith("urn:nebis:problem:in-progress ");
        first.complete("done");
        assertThat(Apps.effects(app, order)).isEqualTo(2);
    }

    @Test
    void aHeldCallIsNotReportedAsRefused() {
        work = () -> {
            throw new IllegalStateException("the payment has failed");
        };
        assertThatThrownBy(() -> remote(StockApi.class).deduct(order, 1, 1))
                .hasMessageStartingWith("urn:nebis:problem:outcome-unknown ");
    }

    @Test
    void aDuplicateWaitsInAnExportedBean() {
        Orders orders = remote(Orders.class);
        CompletableFuture<String> first = occupy(() -> place(orders, order));
        CompletableFuture<String> duplicate =
                CompletableFuture.supplyAsync(() -> place(orders, order), task -> new Thread(task).start());
        await().atMost(Apps.PATIENCE).untilAsserted(() -> assertThat(app.getBean(NativeEngine.class).metrics())
                .containsPattern("operation=\"place\",outcome=\"in.progress\"} ([2-9]|\\d\\d)"));
        first.complete("done");
        assertThat(duplicate.join()).isEqualTo("done");
    }

    @Test
    void aLateReplyOfAnExportedBeanIsItsResult() {
        Orders orders = remote(Orders.class);
        for (Object written : List.of("late", new IllegalStateException("no reply from the warehouse"))) {
            work = () -> {
                AsyncContext reply = RpcContext.startAsync();
                new Thread(() -> reply.write(written)).start();
                return null;
            };
            String key = UUID.randomUUID().toString();
            if (written instanceof String) {
                assertThat(List.of(place(orders, key), place(orders, key))).containsOnly("late");
            } else {
                assertThatThrownBy(() -> place(orders, key)).hasMessageContaining("outcome-unknown");
                assertThatThrownBy(() -> place(orders, key)).hasMessageContaining("outcome-unknown");
            }
        }
    }

    @Test
    void localCallsHaveTheirOwnTenantsAndKeys() {
        Lines lines = Apps.localConsumer(app, Lines.class);
        work = () -> Stream.of(List.of("tenant-id", "a"), List.of("tenant-id", "b"),
                List.of("X-Order-Key", order + "-1"), List.of("X-Order-Key", order + "-2")).map(attachment -> {
                    attach(attachment.toArray(String[]::new));
                    attach("X-Order-Key", attachment.contains("tenant-id") ? order + "-line" : attachment.get(1));
                    return lines.add(order);
                }).toList().toString();
        Orders orders = remote(Orders.class);
        assertThat(place(orders, order + "-outer")).isEqualTo(place(orders, order + "-again"));
        assertThat(Apps.effects(app, order)).isEqualTo(4);
    }

    @Test
    void aLocalCallInheritsItsHttpRequestButForItsOwnTenant() {
        Lines lines = Apps.localConsumer(app, Lines.class);
        work = () -> Stream.of("b", "", "c").map(tenant -> {
            attach("call-number", UUID.randomUUID().toString());
            attach(tenant.isEmpty() ? new String[0] : new String[] {"tenant-id", tenant});
            return lines.add(order);
        }).distinct().toList().toString();
        assertThat(checkout()).isEqualTo(checkout());
        assertThat(Apps.effects(app, order)).isEqualTo(3);
    }

    @Test
    void aLocalCallDoesNotRunAgainIfItHasARecordUnderTheInheritedTenant() {
        // A plain call is stored as release 0.7.0 stored a local call with its own tenant.
        work = () -> app.getBean(Lines.class).add(order);
        checkout();
        Lines lines = Apps.localConsumer(app, Lines.class);
        work = () -> {
            attach("tenant-id", "b");
            return catchThrowable(() -> lines.add(order)).getMessage();
        };
        assertThat(checkout()).contains("other-credential");
        assertThat(Apps.effects(app, order)).isOne();
    }

    private String checkout() {
        return RestClient.create("http://127.0.0.1:" + app.getEnvironment().getProperty("local.server.port")).post()
                .uri("/checkout").header("tenant-id", "a").header("X-Order-Key", order).retrieve().body(String.class);
    }

    @Test
    void aRetryAcrossTheUpgradeDoesNotRunAgainForATenantThatIsAnObject() {
        Lines lines = remote(Lines.class);
        for (boolean seesTenant : List.of(false, true)) { // release 0.8.0 did not
            attach("X-Order-Key", order, "user-id", "7");
            if (seesTenant) {
                RpcContext.getClientAttachment().setObjectAttachment("tenant-id", UUID.randomUUID());
            }
            catchThrowable(() -> lines.add(order));
            assertThat(Apps.effects(app, order)).isOne();
        }
    }

    @Test
    void theSecondUseOfAPassedKeyIsRefused() {
        Lines lines = remote(Lines.class);
        work = () -> lines.add(order) + catchThrowable(() -> lines.add(order)).getMessage();
        assertThat(place(remote(Orders.class), order)).contains("Lines.add twice with the same key");
        assertThat(Apps.effects(app, order)).isOne();
    }

    @Test
    void callsWithTheirOwnKeysOrTenantsAreReplayedToARetry() {
        Lines lines = remote(Lines.class);
        work = () -> Stream.of(List.of("1", "a"), List.of("2", "a"), List.of("2", "b")).map(call -> {
            attach("X-Order-Key", order + call.get(0), "tenant-id", call.get(1));
            return lines.add(order);
        }).toList().toString();
        Orders orders = remote(Orders.class);
        assertThat(place(orders, order + "-outer")).isEqualTo(place(orders, order + "-again"));
        assertThat(Apps.effects(app, order)).isEqualTo(3);
    }

    @Test
    void aBroadcastStopsTheStart() {
        Function<Boolean, ConfigurableApplicationContext> start = enabled -> Apps.start(List.of(Apps.DUBBO),
                List.of(Broadcasts.class), "dubbo.protocol.port=" + Apps.freePort(), "logging.level.root=off",
                "nebis.idempotent.enabled=" + enabled);
        assertThatThrownBy(() -> start.apply(true).close())
                .hasStackTraceContaining("CacheService.clear(): with cluster = \"broadcast\"");
        try (ConfigurableApplicationContext withoutNebis = start.apply(false)) {
            assertThat(Apps.localConsumer(withoutNebis, Caches.class).clear("prices")).isEqualTo("prices");
        }
    }

    private static <T> T broadcasting(Class<T> type) {
        ReferenceConfig<T> reference = Apps.reference(CONSUMERS, type, url + ";" + url, Apps.PATIENCE, 0);
        reference.setCluster("broadcast");
        return reference.get();
    }

    @Test
    void aConsumersBroadcastIsRefusedOnlyByAProtectedMethod() {
        work = () -> "done";
        Orders orders = broadcasting(Orders.class);
        attach("X-Order-Key", order);
        assertThatThrownBy(() -> orders.place(order))
                .hasMessageContaining("OrderService.place(): with cluster = \"broadcast\"");
        assertThat(broadcasting(StockApi.class).deduct(order, 1, 1)).isEqualTo("done");
    }
}
