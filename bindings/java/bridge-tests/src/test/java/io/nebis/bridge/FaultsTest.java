// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static io.nebis.bridge.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.IdempotentException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** The database fails behind the application's JDBC driver, which has no time limits of its own. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FaultsTest {
    @ParameterizedTest
    @CsvSource("opaque,postgres")
    void aLostReplyNeitherBlocksNorRepeatsARequest(String kind, String server) throws Exception {
        JdbcTemplate observer = Databases.observer(Databases.url(server));
        try (Relay relay = new Relay(Databases.address(server));
                Shop shop = Shop.start(Databases.pool(kind, Databases.url(server, relay.address()), 3))) {
            String sent = HexFormat.of().formatHex("order-17".getBytes(StandardCharsets.UTF_8));
            relay.loseReply(sent, () -> !shop.statuses(observer).isEmpty());
            shop.orders().onNextRun(() -> {
                assertThat(relay.hasLostReply()).as("the claim's reply was lost").isTrue();
                relay.loseReply(sent, () -> shop.statuses(observer).contains(Shop.SUCCESS));
            });
            String receipt = shop.orders().ship("order-17");
            assertThat(relay.hasLostReply()).as("the result's reply was lost").isTrue();
            assertThat(shop.orders().ship("order-17")).isEqualTo(receipt);
            assertThat(observer.queryForObject("SELECT attempts FROM " + shop.table(), Integer.class)).isOne();
        }
    }

    @ParameterizedTest
    @CsvSource({"hikari,mariadb,HUNG", "opaque,postgres,HUNG", "druid,mysql,DOWN", "dbcp,postgres,DOWN"})
    void anOutageRefusesRequestsUntilItEnds(String kind, String server, Relay.State outage) throws Exception {
        // Otherwise a login during the outage blocks HikariCP's only connecting thread for good.
        String options = server.equals("postgres") ? "?loginTimeout=5" : "";
        try (Relay relay = new Relay(Databases.address(server));
                Shop shop = Shop.start(Databases.pool(kind, Databases.url(server, relay.address()) + options, 4),
                        "nebis.idempotent.budget-millis=1000")) {
            awaitService(shop);
            relay.set(outage);
            // The second request meets the unanswered statement of the first.
            for (String order : List.of("a", "b")) {
                assertThatThrownBy(() -> shop.orders().ship(order)).isInstanceOfSatisfying(IdempotentException.class,
                        refusal -> assertThat(refusal.getProblem()).contains("unavailable"));
            }
            relay.set(Relay.State.UP);
            awaitService(shop);
        }
    }

    /** To JDBC, a paused or full pooler and a slow login look like this. */
    @ParameterizedTest
    @ValueSource(strings = {"postgres", "mysql-server"})
    void aRequestWaitsThroughASilenceThatOutlastsItsBudget(String server) throws Exception {
        try (Relay relay = new Relay(Databases.address(server));
                Shop shop = Shop.start(Databases.hikari(Databases.url(server, relay.address()), 2),
                        "nebis.idempotent.budget-millis=3000")) {
            awaitService(shop);
            assertWaitsThroughAPause(shop, relay);
            relay.set(Relay.State.DOWN);
            assertWaitsThroughAPause(shop, relay);
        }
    }

    private static void assertWaitsThroughAPause(Shop shop, Relay relay) throws Exception {
        relay.set(Relay.State.PAUSED);
        CompletableFuture<String> receipt = await().pollInSameThread().until(
                () -> CompletableFuture.supplyAsync(() -> shop.orders().ship(Shop.unique())), FaultsTest::keepsWaiting);
        relay.set(Relay.State.UP);
        assertThat(receipt.get()).isNotEmpty();
    }

    /** A request that meets only closed connections is refused at once. */
    private static boolean keepsWaiting(CompletableFuture<String> receipt) {
        return catchThrowable(() -> receipt.get(4, TimeUnit.SECONDS)) instanceof TimeoutException;
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "mariadb", "mysql-server"})
    void connectionsOutlastAPauseIfTheServerWouldGiveNoOther(String server) throws Exception {
        try (Relay relay = new Relay(Databases.address(server));
                Shop shop = Shop.start(Databases.hikari(Databases.url(server, relay.address()), 2),
                        "nebis.idempotent.budget-millis=1000")) {
            awaitService(shop);
            relay.setFull(true);
            relay.set(Relay.State.PAUSED);
            // The first leaves a statement unanswered, and the others have the idle connections checked.
            for (int i = 0; i < 4; i++) {
                assertThatThrownBy(() -> shop.orders().ship(Shop.unique())).isInstanceOf(IdempotentException.class);
            }
            relay.set(Relay.State.UP);
            awaitService(shop);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc:mysql://%s/app?failOverReadOnly=false&queriesBeforeRetrySource=3",
        "jdbc:mariadb:sequential://%s/app"})
    void noCallFailsWhenTheFirstHostReturns(String url) throws Exception {
        failOverAndBack(url, "mariadb");
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc:mysql://%s/app?failOverReadOnly=false&queriesBeforeRetrySource=3",
        "jdbc:mariadb:sequential://%s/app?allowPublicKeyRetrieval=true"})
    void noCallFailsWhenTheFirstMysqlHostReturns(String url) throws Exception {
        failOverAndBack(url, "mysql-server");
    }

    private static void failOverAndBack(String url, String server) throws Exception {
        try (Relay first = new Relay(Databases.address(server));
                Shop shop = Shop.start(Databases.hikari(
                        url.formatted(first.address() + "," + Databases.address(server)), 1),
                        "nebis.idempotent.limits.local-cache-bytes=0")) {
            for (int round = 0; round < 5; round++) {
                first.set(Relay.State.DOWN);
                awaitService(shop);
                first.set(Relay.State.UP);
                for (int call = 0; call < 10; call++) {
                    String order = Shop.unique();
                    String receipt = shop.orders().ship(order);
                    assertThat(await().ignoreExceptionsInstanceOf(IdempotentException.class).pollInSameThread()
                            .until(() -> shop.orders().ship(order), Objects::nonNull)).isEqualTo(receipt);
                }
            }
        }
    }

    @Test
    @Tag("long")
    @Tag("variants")
    void aLostReplyOfMariadbNeitherBlocksNorRepeatsARequest() throws Exception {
        aLostReplyNeitherBlocksNorRepeatsARequest("hikari", "mariadb");
    }

    @Test
    @Tag("long")
    @Tag("variants")
    void noCallFailsWhenALoadBalancedHostReturns() throws Exception {
        noCallFailsWhenTheFirstHostReturns("jdbc:mysql:loadbalance://%s/app");
    }

    private static void awaitService(Shop shop) {
        await().ignoreExceptionsInstanceOf(IdempotentException.class)
                .until(() -> shop.orders().ship(Shop.unique()), Objects::nonNull);
    }
}
