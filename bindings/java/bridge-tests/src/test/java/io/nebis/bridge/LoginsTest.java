// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static io.nebis.bridge.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import java.util.Objects;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.StringUtils;

/** The engine uses the login and the table that the application's pool has. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoginsTest {
    private static JdbcTemplate administrator(String server) {
        return Databases.administrator(Databases.url(server));
    }

    /** Each login is a new user, as with Vault. */
    private static String createUser(String server) {
        String user = Shop.unique();
        if (server.equals("postgres")) {
            administrator(server).execute("CREATE ROLE " + user + " LOGIN PASSWORD 'p" + user + "' IN ROLE app");
            administrator(server).execute("ALTER ROLE " + user + " SET role = app");
        } else {
            administrator(server).execute("CREATE USER " + user + " IDENTIFIED BY 'p" + user + "'");
            administrator(server).execute("GRANT ALL ON app.* TO " + user);
        }
        return user;
    }

    private static void revoke(String server, String user) {
        JdbcTemplate admin = administrator(server);
        if (server.equals("postgres")) {
            admin.execute("ALTER ROLE " + user + " NOLOGIN");
            admin.queryForList("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ?", user);
        } else {
            admin.execute("DROP USER " + user);
            admin.queryForList("SELECT id FROM information_schema.processlist WHERE user = ?", Long.class, user)
                    .forEach(id -> catchThrowable(() -> admin.execute("KILL " + id)));
        }
    }

    private static HikariDataSource poolOf(String server, String user) {
        HikariDataSource pool = Databases.hikari(Databases.url(server), 2);
        pool.setUsername(user);
        pool.setPassword("p" + user);
        return pool;
    }

    /** Waits for a full pool, because Hikari does not evict a connection that it is still opening. */
    private static void changeLogin(HikariDataSource pool, String user) {
        await().until(() -> pool.getHikariPoolMXBean().getTotalConnections() == pool.getMaximumPoolSize());
        pool.getHikariConfigMXBean().setUsername(user);
        pool.getHikariConfigMXBean().setPassword("p" + user);
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    @ParameterizedTest
    @CsvSource({"mariadb,native,false", "postgres,application,true"})
    @SuppressWarnings("try")  // the first pool is closed early on purpose
    void aNewLoginNeedsNoRestart(String server, String connections, boolean replacesPool) {
        String before = createUser(server);
        String after = createUser(server);
        try (HikariDataSource first = poolOf(server, before); HikariDataSource second = poolOf(server, after)) {
            DelegatingDataSource source = new DelegatingDataSource(first);
            try (Shop shop = Shop.start(source, "nebis.connections=" + connections,
                    "nebis.idempotent.limits.local-cache-bytes=0")) {
                String receipt = shop.orders().pay("a");
                if (replacesPool) {
                    source.setTargetDataSource(second);
                    first.close();
                } else {
                    changeLogin(first, after);
                }
                revoke(server, before);
                await().ignoreExceptions().until(() -> shop.orders().pay(Shop.unique()), Objects::nonNull);
                assertThat(await().ignoreExceptionsInstanceOf(IdempotentException.class)
                        .until(() -> shop.orders().pay("a"), Objects::nonNull)).isEqualTo(receipt);
            }
        }
    }

    @ParameterizedTest
    @Tag("long")
    @Tag("variants")
    @CsvSource({"postgres,native,true", "mysql,application,true", "postgres,application,false"})
    void aNewLoginNeedsNoRestartInOtherCombinations(String server, String connections, boolean replacesPool) {
        aNewLoginNeedsNoRestart(server, connections, replacesPool);
    }

    /** Creates the tables as the user {@code app}, and returns the properties of an application that uses them. */
    private static String[] createTables(String server, String connections) {
        try (Shop first = Shop.start(Databases.hikari(Databases.url(server), 1), Shop.AUTO)) {
            Databases.observer(Databases.url(server)).execute("CREATE TABLE " + first.table() + "_entry (id TEXT)");
            return new String[] {"name=" + first.table(), "nebis.connections=" + connections,
                "nebis.idempotent.datasources.primary.create-schema=false"};
        }
    }

    /** On MariaDB, an open session loses only the privileges that were granted on single tables. */
    private static String createMember(String server) {
        String user = Shop.unique();
        JdbcTemplate admin = administrator(server);
        if (server.equals("postgres")) {
            admin.execute("CREATE ROLE " + user + " LOGIN PASSWORD 'p" + user + "' IN ROLE app");
        } else {
            admin.execute("CREATE USER " + user + " IDENTIFIED BY 'p" + user + "'");
            admin.queryForList("SHOW TABLES", String.class)
                    .forEach(table -> admin.execute("GRANT ALL ON `" + table + "` TO " + user));
        }
        return user;
    }

    /** The user's sessions stay open. */
    private static void revokePrivileges(String server, String user) {
        administrator(server).execute(server.equals("postgres") ? "REVOKE app FROM " + user
                : "REVOKE ALL PRIVILEGES, GRANT OPTION FROM " + user);
    }

    @ParameterizedTest
    @CsvSource({"postgres,native", "postgres,application", "mariadb,native", "mariadb,application"})
    void aNewUserRetiresTheConnectionsOfTheOldOne(String server, String connections) {
        String[] properties = createTables(server, connections);
        String before = createMember(server);
        String after = createMember(server);
        HikariDataSource pool = poolOf(server, before);
        try (Shop shop = Shop.start(pool, properties)) {
            shop.assertWorks();
            changeLogin(pool, after);
            revokePrivileges(server, before);
            await().ignoreExceptions().untilAsserted(shop::assertWorks);
        }
    }

    @ImportAutoConfiguration(RefreshAutoConfiguration.class)
    static class Refreshed {
        @Bean
        @RefreshScope
        DataSource dataSource(@Value("${login}") String user) {
            HikariDataSource pool = poolOf("postgres", user);
            pool.setAutoCommit(true);
            return pool;
        }
    }

    static class Ledger {
        private final JdbcTemplate jdbc;
        private final String insert;

        Ledger(DataSource source, @Value("${name}") String name) {
            jdbc = new JdbcTemplate(source);
            insert = "INSERT INTO " + name + "_entry VALUES (?)";
        }

        @Idempotent(bizType = "book", effects = "database", keyExpression = "#p0", settings = "claim=inside")
        @Transactional
        public String book(String id) {
            jdbc.update(insert, id);
            return Shop.unique();
        }

        @Idempotent(bizType = "refuse", effects = "database", keyExpression = "#p0")
        public void refuse(String id, boolean writes) {
            if (writes) {
                jdbc.update(insert, id);
            }
            throw new IllegalStateException("refused " + Shop.unique());
        }
    }

    private static void assertWatched(Ledger ledger) {
        assertThat(ledger.book("first")).isEqualTo(ledger.book("first"));
        String id = Shop.unique();
        assertThat(ledger.book(id)).isEqualTo(ledger.book(id));
        Function<Boolean, String> refusal =
                writes -> catchThrowable(() -> ledger.refuse(id + writes, writes)).getMessage();
        assertThat(refusal.apply(false)).startsWith("refused").isNotEqualTo(refusal.apply(false));
        assertThat(refusal.apply(true)).startsWith("refused").isEqualTo(refusal.apply(true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"native", "application"})
    void aRefreshScopedPoolIsWatchedAndFollowed(String connections) {
        String[] properties = createTables("postgres", connections);
        String before = createMember("postgres");
        try (Shop shop = Shop.start(new SpringApplicationBuilder(Refreshed.class, Ledger.class)
                .properties("login=" + before), properties)) {
            Ledger ledger = shop.context().getBean(Ledger.class);
            assertWatched(ledger);
            String first = ledger.book("first");

            TestPropertyValues.of("login=" + createMember("postgres")).applyTo(shop.context());
            shop.context().getBean(org.springframework.cloud.context.scope.refresh.RefreshScope.class).refreshAll();
            revokePrivileges("postgres", before);
            await().ignoreExceptions().untilAsserted(() -> {
                assertWatched(ledger);
                assertThat(ledger.book("first")).isEqualTo(first);
            });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "mariadb"})
    void aRoleInTheInitialSqlIsUsed(String server) {
        String user = Shop.unique();
        String role = server.equals("postgres") ? "app" : Shop.unique();
        String[] properties = createTables(server, "auto");
        if (server.equals("postgres")) {
            administrator(server).execute("CREATE ROLE " + user + " LOGIN PASSWORD 'p" + user
                    + "' NOINHERIT IN ROLE app");
        } else {
            administrator(server).batchUpdate("CREATE ROLE " + role, "GRANT ALL ON app.* TO " + role,
                    "CREATE USER " + user + " IDENTIFIED BY 'p" + user + "'", "GRANT SHOW VIEW ON app.* TO " + user,
                    "GRANT " + role + " TO " + user);
        }
        HikariDataSource pool = poolOf(server, user);
        pool.setConnectionInitSql("SET ROLE " + role);
        pool.setAutoCommit(true);  // otherwise Hikari does not commit its initial SQL
        try (Shop shop = Shop.start(pool, properties)) {
            assertThat(shop.usesJdbc()).isTrue();
            shop.assertWorks();
        }
    }

    @Test
    void aLoginThatCanUseTheTableKeepsTheNativeDriverAlthoughItsRoleCanToo() {
        HikariDataSource pool = poolOf("postgres", createMember("postgres"));
        pool.setConnectionInitSql("SET ROLE app");
        try (Shop shop = Shop.start(pool, createTables("postgres", "auto"))) {
            assertThat(shop.usesJdbc()).isFalse();
            shop.assertWorks();
        }
    }

    @Test
    void aTableThatOnlyTheLoginCanUseStaysWithTheNativeDriver() {
        String role = Shop.unique();
        String user = createMember("postgres");
        administrator("postgres").execute("CREATE ROLE " + role + " ROLE " + user);
        HikariDataSource pool = poolOf("postgres", user);
        pool.setConnectionInitSql("SET ROLE " + role);
        try (Shop shop = Shop.start(pool, StringUtils.addStringToArray(createTables("postgres", "auto"),
                "nebis.idempotent.operations.pay.mode=execute"))) {
            assertThat(shop.usesJdbc()).isFalse();
            shop.assertWorks();
        }
    }

    /** The standby does not get the tables, so each read that Pgpool-II sends there fails. */
    @ParameterizedTest
    @ValueSource(strings = {"native", "application"})
    void pgpoolSendsNoReadToTheStandby(String connections) {
        Databases.administrator(Databases.url("postgres", Databases.address("postgres_pgpool_replica")))
                .execute("SELECT pg_wal_replay_pause()");
        String url = Databases.url("postgres", Databases.address("postgres_pgpool_pooler"));
        assertThat(Databases.observer(url).queryForObject("SHOW transaction_read_only", String.class)).isEqualTo("on");
        try (Shop shop = Shop.start(Databases.hikari(url, 2), "nebis.connections=" + connections,
                "nebis.idempotent.limits.local-cache-bytes=0")) {
            shop.assertWorks();
        }
    }

    private static String createPlace(String server) {
        String place = Shop.unique();
        if (server.equals("postgres")) {
            administrator(server).execute("CREATE SCHEMA " + place + " AUTHORIZATION app");
        } else {
            administrator(server).execute("CREATE DATABASE " + place);
            administrator(server).execute("GRANT ALL ON " + place + ".* TO app");
        }
        return place;
    }

    private static HikariDataSource selecting(String server, String place) {
        HikariDataSource pool = Databases.hikari(Databases.url(server), 2);
        if (server.equals("postgres")) {
            pool.addDataSourceProperty("options", "-c search_path=" + place);
        } else {
            pool.setCatalog(place);
        }
        return pool;
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "postgres"})
    void bothKindsOfConnectionFindOneTableOrTheStartIsRefused(String server) {
        String place = createPlace(server);
        try (Shop first = Shop.start(selecting(server, place), Shop.AUTO);
                Shop second = Shop.start(selecting(server, place), "name=" + first.table())) {
            assertThat(first.orders().ship("a")).isEqualTo(second.orders().ship("a"));
            Shop.start(Databases.hikari(Databases.url(server), 1), "name=" + first.table()).close();
            assertThatThrownBy(() -> Shop.start(selecting(server, place), "name=" + first.table()))
                    .hasStackTraceContaining("Both have the table");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "postgres"})
    void aTableThatANativeInstanceCreatedStaysInUse(String server) {
        String place = createPlace(server);
        try (Shop old = Shop.start(Databases.hikari(Databases.url(server), 1), Shop.AUTO)) {
            for (String connections : new String[] {"auto", "application"}) {
                try (Shop shop = Shop.start(selecting(server, place), "name=" + old.table(),
                        "nebis.connections=" + connections, "nebis.idempotent.operations.pay.mode=execute")) {
                    assertThat(shop.orders().ship("a")).isEqualTo(old.orders().ship("a"));
                }
            }
        }
    }
}
