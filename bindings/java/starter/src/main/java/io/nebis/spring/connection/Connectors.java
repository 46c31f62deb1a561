// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.spring.connection.host.Connector;
import io.nebis.spring.support.Getters;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.util.ReflectionUtils;

/**
 * Finds out how to get connections from a DataSource. Hikari and Druid are asked to open them as they open their own,
 * but outside the pool, so that even a pool of one stays the application's. Any other pool lends them.
 */
public final class Connectors {
    private static final Duration DEFAULT_LIFETIME = Duration.ofMinutes(30);
    /** Pools report a connection as leaked after two seconds at the earliest. */
    private static final Duration LOAN = Duration.ofSeconds(1);
    private static final String WITHOUT_POOL = "(DriverManager|SimpleDriver|PGSimple|Jdbc|Mysql|MariaDb)DataSource";
    private static final Pattern SETS_SEARCH_PATH = Pattern.compile("(?i)search_path|set\\s+schema");

    private Connectors() { }

    /** Looks behind proxies, and follows the default target of a routing data source. */
    public static Connector of(DataSource source) {
        DataSource pool = Pools.innermost(source);
        Method hikari = hikariConnect(pool);
        if (hikari != null) {
            return outside(pool, () -> {
                if (Getters.read(pool, "getHikariPoolMXBean") == null) {
                    pool.getConnection().close();  // starts the pool
                }
                Object started = Getters.read(pool, "getHikariPoolMXBean");
                return (Connection) (hikari.getParameterCount() == 0 ? hikari.invoke(started)
                        : hikari.invoke(started, false));
            });
        }
        if (Pools.hasType(pool, "DruidDataSource")) {
            return outside(pool, () -> {
                Getters.read(pool, "init");
                Object opened = Getters.read(Getters.read(pool, "createPhysicalConnection"), "getPhysicalConnection");
                // Druid's filters would parse the engine's statements, and its firewall would refuse them.
                return (Connection) (Getters.read(opened, "getRawObject") instanceof Connection raw ? raw : opened);
            });
        }
        if (Pools.hasType(pool, "SingleConnectionDataSource")) {  // its one connection has the caller's transaction
            return of(Pools.url(pool), Getters.text(pool, "getUsername"), () -> Getters.text(pool, "getPassword"));
        }
        boolean pooled = !Pools.hasType(pool, WITHOUT_POOL);
        return new Connector(pool::getConnection, pooled, pooled ? LOAN : DEFAULT_LIFETIME);
    }

    /** Asks for the pool before each connection, because the application may replace it. */
    static Connector following(Supplier<DataSource> pool) {
        Connector first = of(pool.get());
        return new Connector(() -> of(pool.get()).open().call(), first.pooled(), first.lifetime(),
                () -> Pools.user(pool.get()));
    }

    static Connector of(String url, String username, Callable<String> password) {
        return new Connector(() -> DriverManager.getConnection(url, username, password.call()), false,
                DEFAULT_LIFETIME);
    }

    /** The method is private, but only it applies every source of credentials. Without it, Hikari lends like others. */
    private static Method hikariConnect(DataSource pool) {
        Class<?> type = !Pools.hasType(pool, "HikariDataSource") ? null
                : Getters.firstClass(pool.getClass().getClassLoader(), "com.zaxxer.hikari.pool.HikariPool");
        if (type == null) {
            return null;
        }
        Method method = ReflectionUtils.findMethod(type, "newConnection");
        if (method == null) {
            method = ReflectionUtils.findMethod(type, "newConnection", boolean.class);
        }
        return method != null && method.trySetAccessible() ? method : null;
    }

    private static Connector outside(DataSource pool, Callable<Connection> open) {
        Duration lifetime = Getters.read(pool, "getMaxLifetime", "getPhyTimeoutMillis") instanceof Long millis
                && millis > 0 && millis < DEFAULT_LIFETIME.toMillis() ? Duration.ofMillis(millis) : DEFAULT_LIFETIME;
        boolean movesTables = String.valueOf(Pools.url(pool)).contains("postgresql:")
                && Getters.read(pool, "getSchema") == null && SETS_SEARCH_PATH.matcher(
                        String.valueOf(Getters.read(pool, "getConnectionInitSql", "getConnectionInitSqls"))).find();
        return new Connector(movesTables ? () -> resetSearchPath(open.call()) : open, false, lifetime);
    }

    /** The native driver does not run the pool's initial SQL, and both must find the same record table. */
    private static Connection resetSearchPath(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("RESET search_path");
            return connection;
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }
}
