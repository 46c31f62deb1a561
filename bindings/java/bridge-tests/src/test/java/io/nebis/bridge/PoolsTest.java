// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static io.nebis.bridge.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/** The engine and the application share a DataSource without disturbing each other. */
class PoolsTest {
    private static final String RENEW_OFTEN = "nebis.idempotent.lock-renew.renew-interval-millis=50";

    private static void awaitRenewals(Shop shop, JdbcTemplate observer) {
        Set<String> leases = new HashSet<>();
        await().until(() -> {
            leases.addAll(observer.queryForList("SELECT lease_expire_time FROM " + shop.table(), String.class));
            return leases.size() > 2;
        });
    }

    /** The caller's transaction holds a connection, while the claim and its renewals are visible to others. */
    private static void assertClaimsOutsideTransaction(Shop shop, String url) {
        JdbcTemplate observer = Databases.observer(url);
        shop.context().getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
            new JdbcTemplate(shop.context().getBean(DataSource.class)).execute("SELECT 1");
            shop.orders().onNextRun(() -> {
                assertThat(shop.statuses(observer)).containsExactly(Shop.PROCESSING);
                awaitRenewals(shop, observer);
            });
            shop.orders().pay("a");
        });
        assertThat(shop.statuses(observer)).containsExactly(Shop.SUCCESS);
    }

    @ParameterizedTest
    @CsvSource({"hikari,1,postgres", "hikari,1,mysql", "druid,1,mariadb", "dbcp,2,postgres", "tomcat,2,mariadb",
        "opaque,2,mariadb"})
    void aFullPoolStopsNeitherClaimsNorRenewals(String kind, int size, String server) throws SQLException {
        String url = Databases.url(server);
        try (Shop shop = Shop.start(Databases.pool(kind, url, size), RENEW_OFTEN)) {
            assertClaimsOutsideTransaction(shop, url);
            IntStream.range(0, 12).mapToObj(caller -> CompletableFuture.runAsync(shop::assertWorks,
                    work -> new Thread(work).start())).toList().forEach(CompletableFuture::join);
        }
    }

    /** The store names this index in its statements. */
    @Test
    void theKeyIndexMayHaveAnotherName() {
        String url = Databases.url("mariadb");
        String name = Shop.unique();
        Shop.start(Databases.hikari(url, 1), "name=" + name).close();
        Databases.observer(url).execute("ALTER TABLE " + name + " RENAME INDEX uk_trace_id TO `by trace`");
        try (Shop shop = Shop.start(Databases.hikari(url, 1), "name=" + name)) {
            shop.assertWorks();
        }
    }

    @Test
    void aPoolThatCannotSpareAConnectionStopsTheStart() throws SQLException {
        DataSource pool = Databases.pool("dbcp", Databases.url("postgres"), 1);
        pool.getConnection().close();
        assertThatThrownBy(() -> Shop.start(pool, "nebis.idempotent.limits.start-timeout-millis=2s").close())
                .hasStackTraceContaining("raise the size of its connection pool");
    }

    /** DBCP forgets a waiting thread that it has woken just before it closes. */
    @Test
    void noThreadIsInThePoolWhenItCloses() throws SQLException {
        AtomicInteger inside = new AtomicInteger();
        AtomicInteger insideAtClose = new AtomicInteger(-1);
        var pool = new org.apache.commons.dbcp2.BasicDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                inside.incrementAndGet();
                try {
                    Connection connection = super.getConnection();
                    LockSupport.parkNanos(Duration.ofMillis(100).toNanos());  // as on a busy machine
                    return connection;
                } finally {
                    inside.decrementAndGet();
                }
            }

            @Override
            public synchronized void close() throws SQLException {
                insideAtClose.set(inside.get());
                super.close();
            }
        };
        pool.setUrl(Databases.url("postgres"));
        pool.setUsername(Databases.USER);
        pool.setPassword(Databases.PASSWORD);
        pool.setMaxTotal(1);
        pool.getConnection().close();
        assertThatThrownBy(() -> Shop.start(pool, "nebis.idempotent.limits.start-timeout-millis=2s").close());
        assertThat(insideAtClose).hasValue(0);
    }

    @Test
    void proxiesDoNotPullAClaimIntoTheTransaction() {
        String url = Databases.url("postgres");
        try (HikariDataSource pool = Databases.hikari(url, 1); Shop shop = Shop.start(
                new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(pool)), RENEW_OFTEN)) {
            assertClaimsOutsideTransaction(shop, url);
        }
        try (Shop shop = Shop.start(new SingleConnectionDataSource(url, Databases.USER, Databases.PASSWORD, true),
                RENEW_OFTEN)) {
            assertClaimsOutsideTransaction(shop, url);
        }
    }

    @Test
    void theCallersRoutingKeyDoesNotMoveARecord() {
        String url = Databases.url("postgres");
        DynamicRoutingDataSource router = new DynamicRoutingDataSource(List.of());
        router.addDataSource("master", Databases.hikari(url, 1));
        router.addDataSource("reports", Databases.hikari(Databases.url("mariadb"), 1));
        DynamicDataSourceContextHolder.push("reports");
        try (Shop shop = Shop.start(router, RENEW_OFTEN)) {
            assertClaimsOutsideTransaction(shop, url);
        } finally {
            DynamicDataSourceContextHolder.clear();
        }
    }

    @Test
    void theEnginesStatementsAreNotEffectsOfTheMethod() throws SQLException {
        String url = Databases.url("postgres");
        try (Shop shop = Shop.start(Databases.pool("dbcp", url, 3), RENEW_OFTEN,
                "nebis.idempotent.operations.ship.effects=database")) {
            shop.orders().onNextRun(() -> {
                awaitRenewals(shop, Databases.observer(url));
                throw new IllegalArgumentException("out of stock");
            });
            assertThatThrownBy(() -> shop.orders().ship("a")).hasMessage("out of stock");
            assertThat(shop.orders().ship("a")).as("the retry of a call that wrote nothing").startsWith("收据");
        }
    }

    /** Tomcat's pool resets nothing when a connection returns. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', value = {
        "postgres|SELECT name, setting FROM pg_settings UNION SELECT mode, '' FROM pg_locks "
            + "WHERE locktype = 'advisory' AND pid = pg_backend_pid() ORDER BY 1",
        "mariadb|SELECT @@autocommit, @@in_transaction, @@tx_isolation, @@sql_mode, @@time_zone, @@max_statement_time, "
            + "@@innodb_lock_wait_timeout, @@lock_wait_timeout, @@collation_connection, RELEASE_ALL_LOCKS()",
        "h2|SELECT LOCK_TIMEOUT(), COUNT(*) FROM INFORMATION_SCHEMA.SESSION_STATE"})
    void noSessionSettingLeaks(String server, String query) throws SQLException {
        var pool = (org.apache.tomcat.jdbc.pool.DataSource) Databases.pool("tomcat", Databases.url(server), 2);
        try {
            List<Object> before = states(pool, query);
            try (Shop shop = Shop.start(new TransactionAwareDataSourceProxy(pool))) {
                shop.assertWorks();
            }
            assertThat(states(pool, query)).isEqualTo(before);
        } finally {
            pool.close();
        }
    }

    private static List<Object> states(DataSource pool, String query) throws SQLException {
        try (Connection first = pool.getConnection(); Connection second = pool.getConnection()) {
            return List.of(state(first, query), state(second, query));
        }
    }

    private static List<Object> state(Connection connection, String query) throws SQLException {
        Object rows = new JdbcTemplate(new SingleConnectionDataSource(connection, true)).queryForList(query);
        connection.rollback();
        return List.of(connection.getAutoCommit(), connection.getNetworkTimeout(), connection.getTransactionIsolation(),
                rows);
    }

    /** That lets a pool retire it, and keeps it below the pool's threshold for leaks. */
    @Test
    void theReservedConnectionIsExchanged() {
        Set<Connection> lent = ConcurrentHashMap.newKeySet();
        DataSource pool = new org.apache.commons.dbcp2.BasicDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                Connection connection =
                        new DriverManagerDataSource(Databases.url("postgres"), Databases.USER, Databases.PASSWORD)
                                .getConnection();
                lent.add(connection);
                return connection;
            }
        };
        try (Shop shop = Shop.start(pool)) {
            shop.assertWorks();
            for (Connection connection : List.copyOf(lent)) {
                await().until(connection::isClosed);
            }
            shop.assertWorks();
        }
        lent.forEach(connection -> await().until(connection::isClosed));
    }

    @Test
    void connectionsBesideThePoolFollowItsLifetime() throws SQLException {
        String name = Shop.unique();
        var pool = (com.alibaba.druid.pool.DruidDataSource) Databases.pool("druid",
                Databases.url("postgres") + "?ApplicationName=" + name, 1);
        pool.setPhyTimeoutMillis(300);
        try (Shop shop = Shop.start(pool)) {
            List<Integer> first = backends(name);
            assertThat(pool.getActiveCount()).as("connections that leak detection sees").isZero();
            // The pool's own connection may remain.
            await().until(() -> backends(name), now -> !first.containsAll(now)
                    && now.stream().filter(first::contains).count() <= pool.getPoolingCount());
            shop.assertWorks();
        }
    }

    private static List<Integer> backends(String name) {
        return Databases.observer(Databases.url("postgres"))
                .queryForList("SELECT pid FROM pg_stat_activity WHERE application_name = ?", Integer.class, name);
    }

    @ParameterizedTest
    @CsvSource({"hikari", "opaque"})
    void shutdownRecordsRunningCallsAndLeavesNothing(String kind) throws SQLException {
        String name = Shop.unique();
        String url = Databases.url("postgres");
        Shop shop = Shop.start(Databases.pool(kind, url + "?ApplicationName=" + name, 2),
                "nebis.idempotent.limits.drain-timeout-millis=60s");
        CompletableFuture<Object> closing = new CompletableFuture<>();
        CompletableFuture<Object> closed = new CompletableFuture<>();
        shop.context().addApplicationListener((ApplicationListener<ContextClosedEvent>) closing::complete);
        shop.orders().onNextRun(() -> {
            CompletableFuture.runAsync(shop::close).thenAccept(closed::complete);
            await().until(closing::isDone);
        });
        shop.orders().ship("a");
        await().until(closed::isDone);
        assertThat(shop.statuses(Databases.observer(url))).containsExactly(Shop.SUCCESS);
        await().until(() -> backends(name), List::isEmpty);
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet()).extracting(Thread::getName)
                .doesNotContain("nebis-jdbc", "nebis-engine"));
    }
}
