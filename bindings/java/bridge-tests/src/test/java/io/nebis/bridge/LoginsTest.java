// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static io.nebis.bridge.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.spring.IdempotentException;
import java.util.Objects;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The engine uses the login and the table that the application's pool has. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoginsTest {
    private static JdbcTemplate administrator(String server) {
        return new JdbcTemplate(new DriverManagerDataSource(Databases.url(server), "admin", "admin-secret"));
    }

    /** The test server for PostgreSQL checks no passwords, so each login is a new user, as with Vault. */
    private static String createUser(String server) {
        String user = Shop.unique();
        if (server.equals("postgres")) {
            administrator(server).execute("CREATE ROLE " + user + " LOGIN SUPERUSER");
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

    @ParameterizedTest
    @CsvSource({"mariadb,native,false", "postgres,native,true", "mysql,application,true", "postgres,application,false"})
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
                    first.getHikariConfigMXBean().setUsername(after);
                    first.getHikariConfigMXBean().setPassword("p" + after);
                    first.getHikariPoolMXBean().softEvictConnections();
                }
                revoke(server, before);
                await().ignoreExceptions().until(() -> shop.orders().pay(Shop.unique()), Objects::nonNull);
                assertThat(await().ignoreExceptionsInstanceOf(IdempotentException.class)
                        .until(() -> shop.orders().pay("a"), Objects::nonNull)).isEqualTo(receipt);
            }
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
