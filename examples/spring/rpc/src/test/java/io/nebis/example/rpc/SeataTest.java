// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.example.rpc.stock.StockApi;
import io.nebis.example.rpc.tcc.ReservationAction;
import io.nebis.example.rpc.tcc.ReservationApi;
import io.nebis.example.rpc.tcc.ReservationService;
import io.nebis.spring.Idempotent;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.dubbo.config.annotation.DubboService;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.rm.fence.SpringFenceConfig;
import org.apache.seata.spring.annotation.GlobalTransactionScanner;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.apache.seata.spring.annotation.datasource.SeataAutoDataSourceProxyCreator;
import org.apache.seata.tm.api.GlobalTransaction;
import org.apache.seata.tm.api.GlobalTransactionContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.Assert;

/** Dubbo's retries inside global transactions, on a real coordinator. */
@Tag("rpc")
class SeataTest {
    private static final AtomicInteger PRODUCTS = new AtomicInteger(10);
    private static final FrameworkModel CONSUMERS = new FrameworkModel();
    private static volatile Runnable pause = () -> { };
    private static ConfigurableApplicationContext app;
    private static ReservationApi reservations;
    private static StockApi stock;

    private final String order = UUID.randomUUID().toString();
    private final int product = PRODUCTS.incrementAndGet();

    static class SlowLedger extends Ledger {
        SlowLedger(JdbcTemplate jdbc) {
            super(jdbc);
        }

        @Override
        public String add(String service, String orderId) {
            pause.run();
            return super.add(service, orderId);
        }
    }

    /** These come after the beans of Nebis, like those of Seata's starter, which does not run on Spring Boot 4.2. */
    @AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
    static class SeataClient {
        @Bean
        static GlobalTransactionScanner scanner() {
            return new GlobalTransactionScanner("rpc", "default_tx_group");
        }

        @Bean
        static SeataAutoDataSourceProxyCreator automaticProxies() {
            return new SeataAutoDataSourceProxyCreator(false, new String[0], "AT");
        }

        @Bean
        SpringFenceConfig fence(DataSource database, PlatformTransactionManager transactions) {
            return new SpringFenceConfig(database, transactions);
        }
    }

    @ImportAutoConfiguration(SeataClient.class)
    static class Beans {
        @Bean
        @Primary
        Ledger slowLedger(JdbcTemplate jdbc) {
            return new SlowLedger(jdbc);
        }
    }

    @DubboService
    static class InAtMode implements StockApi {
        @Autowired Ledger ledger;

        @Override
        @GlobalTransactional
        @Idempotent(bizType = "dubboAt", effects = "database", keyExpression = "#orderId", scope = "public")
        public String deduct(String orderId, int product, int quantity) {
            return ledger.add("stock", orderId);
        }
    }

    @BeforeAll
    static void start() {
        // Seata's client needs its table at once.
        Apps.start(List.of(), List.of(), "spring.sql.init.schema-locations=classpath:at-mode.sql").close();
        int port = Apps.freePort();
        System.setProperty("config.type", "file");
        System.setProperty("config.file.name", "file.conf");
        System.setProperty("registry.type", "file");
        System.setProperty("service.vgroupMapping.default_tx_group", "default");
        System.setProperty("service.default.grouplist", System.getenv("NEBIS_TEST_SEATA"));
        app = Apps.start(List.of(Apps.DUBBO), List.of(Exported.class, Beans.class, InAtMode.class,
                ReservationAction.class, ReservationService.class), "dubbo.protocol.port=" + port);
        String url = "dubbo://" + Apps.LOOPBACK + ":" + port;
        reservations = Apps.consumer(CONSUMERS, ReservationApi.class, url, Duration.ofMillis(500), 100);
        stock = Apps.consumer(CONSUMERS, StockApi.class, url, Duration.ofMillis(500), 100);
    }

    @AfterAll
    static void stop() {
        CONSUMERS.destroy();
        app.close();
    }

    @AfterEach
    void leaveTransaction() {
        pause = () -> { };
        RootContext.unbind();
    }

    private static GlobalTransaction begin() throws Exception {
        GlobalTransaction transaction = GlobalTransactionContext.createNew();
        transaction.begin(600_000);
        return transaction;
    }

    private static void pauseUntilRetried() {
        int before = Exported.CALLS.get();
        pause = () -> await().atMost(Apps.PATIENCE).until(() -> Exported.CALLS.get() >= before + 3);
    }

    private void awaitStock(long taken, long reserved) {
        await().atMost(Apps.PATIENCE).untilAsserted(() -> assertThat(List.of(
                Apps.number(app, "SELECT 1000000 - stock FROM rpc_products WHERE id = ?", product),
                Apps.number(app, "SELECT reserved FROM rpc_products WHERE id = ?", product)))
                .containsExactly(taken, reserved));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRetriedTryReservesOnceAndEndsOnce(boolean commits) throws Exception {
        GlobalTransaction transaction = begin();
        pauseUntilRetried();
        assertThat(reservations.reserve(order, product)).isEqualTo(reservations.reserve(order, product));
        awaitStock(1, 1);
        if (commits) {
            transaction.commit();
        } else {
            transaction.rollback();
        }
        awaitStock(commits ? 1 : 0, 0);
        assertThat(Apps.number(app, "SELECT count(*) FROM tcc_fence_log WHERE xid = ?", transaction.getXid())).isOne();
    }

    @Test
    void aFailedTryIsNotCancelledAndANewTransactionRuns() throws Exception {
        GlobalTransaction failing = begin();
        pause = () -> Assert.state(false, "conflict");
        assertThatThrownBy(() -> reservations.reserve(order, product)).hasMessageContaining("conflict");
        pause = () -> { };
        assertThatThrownBy(() -> reservations.reserve(order, product)).hasMessageContaining("conflict");
        failing.rollback();
        GlobalTransaction second = begin();
        reservations.reserve(order, product);
        second.commit();
        awaitStock(1, 0);
    }

    @Test
    void aTryThatOutlastsItsTransactionLeavesNothing() throws Exception {
        GlobalTransaction transaction = begin();
        CompletableFuture<Void> inTry = new CompletableFuture<>();
        pause = () -> {
            inTry.complete(null);
            await().atMost(Apps.PATIENCE).until(() -> Apps.number(app, "SELECT count(*) FROM "
                    + "information_schema.processlist WHERE info LIKE '%tcc_fence_log%for update' "
                    + "AND id <> connection_id()") > 0);
        };
        CompletableFuture<Throwable> call = CompletableFuture.supplyAsync(() -> tryIn(transaction),
                task -> new Thread(task).start());
        inTry.get(Apps.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        transaction.rollback();
        call.join();
        await().atMost(Apps.PATIENCE).until(() -> Apps.effects(app, order) == 1);
        awaitStock(0, 0);

        pause = () -> { };
        GlobalTransaction ended = begin();
        ended.rollback();
        assertThat(tryIn(ended)).isNotNull();
        assertThat(Apps.effects(app, order)).isOne();
    }

    private Throwable tryIn(GlobalTransaction transaction) {
        RootContext.bind(transaction.getXid());
        return catchThrowable(() -> reservations.reserve(order, product));
    }

    @Test
    void aSlowCallInAtModeGetsItsValueBeforeTheGlobalDecision() throws Exception {
        GlobalTransaction transaction = begin();
        pauseUntilRetried();
        assertThat(stock.deduct(order, product, 1)).isNotEmpty();
        transaction.commit();
        assertThat(Apps.effects(app, order)).isOne();
    }
}
