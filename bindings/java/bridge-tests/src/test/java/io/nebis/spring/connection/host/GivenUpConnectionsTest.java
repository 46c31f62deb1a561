// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.engine.SqlHost.Phase;
import io.nebis.engine.SqlHost.Purpose;
import io.nebis.engine.SqlHost.StillConnecting;
import io.nebis.engine.Statement;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.commons.dbcp2.BasicDataSource;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The engine gives up a connection whose statement has no reply. Here, it waits for a lock that the test holds. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GivenUpConnectionsTest {
    /** Shorter than the network time-out, which must not be what ends a statement. */
    private static final Duration PATIENCE = Duration.ofSeconds(50);

    private final long lock = UUID.randomUUID().getMostSignificantBits() >>> 1;
    private final List<AutoCloseable> opened = new CopyOnWriteArrayList<>();
    private JdbcTemplate holder;
    private boolean isPostgres;

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened.reversed()) {
            one.close();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            POSTGRES    | jdbc:postgresql://%s/postgres
            POSTGRES    | jdbc:postgresql://%1$s,%1$s/postgres
            MARIADB     | jdbc:mariadb://%s/app
            MARIADB_TLS | jdbc:mariadb://%s/app?sslMode=trust
            MARIADB     | jdbc:mariadb:sequential://%1$s,%1$s/app
            MYSQL       | jdbc:mysql://%s/app
            MYSQL       | jdbc:mysql://%1$s,%1$s/app
            MYSQL       | jdbc:mysql:loadbalance://%1$s,%1$s/app
            MYSQL       | jdbc:mysql:replication://%1$s,%1$s/app""")
    void onlyItsSocketIsClosed(String server, String pattern) throws SQLException {
        String url = holdLock(server, pattern);
        String kills = kills();
        JdbcHost host = host(() -> DriverManager.getConnection(url, "app", "app-secret"), false);
        JdbcSession session = giveUpOne(host);
        patiently().until(session.lastRun()::hasEnded);
        assertThat(kills()).isEqualTo(kills);
        assertServes(host);
    }

    @Test
    void moreAreGivenUpThanThereArePlaces() throws SQLException {
        String url = holdLock("MARIADB", "jdbc:mysql://%1$s,%1$s/app");
        JdbcHost host = host(() -> DriverManager.getConnection(url, "app", "app-secret"), false);
        for (int i = 0; i < 33; i++) {
            giveUpOne(host);
        }
        assertServes(host);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hikari | MARIADB  | jdbc:mariadb://%s/app
            hikari | MARIADB  | jdbc:mysql://%1$s,%1$s/app
            dbcp   | MARIADB  | jdbc:mariadb://%s/app
            dbcp   | POSTGRES | jdbc:postgresql://%s/postgres
            tomcat | MARIADB  | jdbc:mysql://%1$s,%1$s/app""")
    void aPoolOfOneGetsItsPlaceBack(String kind, String server, String pattern) throws SQLException {
        DataSource pool = poolOfOne(kind, holdLock(server, pattern));
        String kills = kills();
        JdbcHost host = host(pool::getConnection, true);
        giveUpOne(host);
        assertServes(host);
        assertThat(kills()).isEqualTo(kills);
    }

    @Test
    void anUnknownDriverGetsANetworkTimeoutInPlaceOfAnAbort() throws SQLException {
        String url = holdLock("MARIADB", "jdbc:mariadb://%s/app");
        String kills = kills();
        List<Integer> timeouts = new CopyOnWriteArrayList<>();
        JdbcHost host = host(() -> {
            ProxyFactory wrapper = new ProxyFactory(Connection.class, (MethodInterceptor) call -> {
                if (call.getMethod().getName().equals("setNetworkTimeout")) {
                    timeouts.add((Integer) call.getArguments()[1]);
                }
                return call.getMethod().getName().equals("isWrapperFor") ? false : call.proceed();
            });
            wrapper.setTarget(DriverManager.getConnection(url, "app", "app-secret"));
            return (Connection) wrapper.getProxy();
        }, false);
        JdbcSession session = giveUpOne(host);
        assertThat(timeouts).contains(60_000).doesNotContain(0);
        assertServes(host);
        holder.execute("DO RELEASE_ALL_LOCKS()");
        patiently().until(session.lastRun()::hasEnded);
        assertThat(kills()).isEqualTo(kills);
    }

    /** Otherwise each slow commit would cost a login, and the end of a stall would leave no connection. */
    @Test
    void oneWhoseSlowStatementHasEndedIsKept() throws SQLException {
        String url = holdLock("MARIADB", "jdbc:mariadb://%s/app");
        AtomicInteger logins = new AtomicInteger();
        JdbcHost host = host(() -> {
            logins.incrementAndGet();
            return DriverManager.getConnection(url, "app", "app-secret");
        }, false);
        JdbcSession first = startWaiting(host);
        JdbcSession second = startWaiting(host);
        patiently().until(() -> second.runningNanos() > Duration.ofSeconds(2).toNanos() && logins.get() > 2);
        holder.execute("DO RELEASE_ALL_LOCKS()");
        JdbcSession winner = patiently().pollInSameThread().until(
                () -> first.lastRun().hasEnded() ? first : second, one -> one.lastRun().hasEnded());
        host.giveBack(winner, false);
        assertThat(borrow(host)).isSameAs(winner);
        host.giveBack(first, true);
        host.giveBack(second, true);
    }

    /** Returns the URL. */
    private String holdLock(String server, String pattern) throws SQLException {
        String url = pattern.formatted(System.getenv("NEBIS_TEST_" + server));
        isPostgres = server.equals("POSTGRES");
        Connection connection = DriverManager.getConnection(url, "admin", "admin-secret");
        opened.add(connection);
        holder = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
        holder.execute(lockStatement());
        return url;
    }

    private String lockStatement() {
        return (isPostgres ? "SELECT pg_advisory_lock(%d)" : "SELECT GET_LOCK('%d', 600)").formatted(lock);
    }

    private static JdbcSession borrow(JdbcHost host) {
        return patiently().pollInSameThread().ignoreException(StillConnecting.class)
                .until(() -> host.borrow(Purpose.REQUEST, PATIENCE.toMillis()), Objects::nonNull);
    }

    private JdbcSession startWaiting(JdbcHost host) throws SQLException {
        String mark = UUID.randomUUID().toString();
        JdbcSession session = borrow(host);
        host.run(session, List.of(new Statement(lockStatement() + ", '" + mark + "'", List.of(), 0)),
                Phase.AUTO_COMMIT, 1);
        // The mark is split, so that this query does not find itself.
        String running = isPostgres ? "pg_stat_activity WHERE query" : "information_schema.processlist WHERE info";
        patiently().until(() -> holder.queryForObject("SELECT count(*) FROM " + running + " LIKE concat('%', '"
                + mark.substring(0, 9) + "', '" + mark.substring(9) + "%')", Integer.class) > 0);
        return session;
    }

    private JdbcSession giveUpOne(JdbcHost host) throws SQLException {
        JdbcSession session = startWaiting(host);
        assertThat(host.resume(session, 0).running()).isTrue();
        host.giveBack(session, true);
        return session;
    }

    private static void assertServes(JdbcHost host) throws SQLException {
        JdbcSession session = borrow(host);
        assertThat(host.run(session, List.of(new Statement("SELECT 1", List.of(), 0)),
                Phase.AUTO_COMMIT, PATIENCE.toMillis()).replies())
                .hasSize(1);
        host.giveBack(session, false);
    }

    /** Returns the server's count of KILL statements. PostgreSQL has none. */
    private String kills() {
        return isPostgres ? "" : holder.queryForObject("SHOW GLOBAL STATUS LIKE 'Com_kill'",
                (row, _) -> row.getString(2));
    }

    private JdbcHost host(Callable<Connection> open, boolean pooled) {
        JdbcHost host = new JdbcHost(new Connector(open, pooled, Duration.ofHours(1)));
        opened.add(host::close);
        return host;
    }

    private DataSource poolOfOne(String kind, String url) {
        if (kind.equals("hikari")) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(url);
            pool.setUsername("app");
            pool.setPassword("app-secret");
            pool.setMaximumPoolSize(1);
            opened.add(pool);
            return pool;
        }
        if (kind.equals("dbcp")) {
            BasicDataSource pool = new BasicDataSource();
            pool.setUrl(url);
            pool.setUsername("app");
            pool.setPassword("app-secret");
            pool.setMaxTotal(1);
            opened.add(pool);
            return pool;
        }
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(url);
        pool.setUsername("app");
        pool.setPassword("app-secret");
        pool.setInitialSize(1);
        pool.setMaxActive(1);
        opened.add(pool::close);
        return pool;
    }

    private static ConditionFactory patiently() {
        return await().atMost(PATIENCE).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10));
    }
}
