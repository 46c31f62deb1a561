// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * URLs and pools for the servers of tools/servers. "mysql" stands for Connector/J on the server "mariadb", and
 * "mysql-server" for Connector/J on MySQL.
 */
final class Databases {
    static final String USER = "app";
    static final String PASSWORD = "app-secret";

    private Databases() { }

    /** Shows neither its URL nor its pool, so the engine can only borrow from it. */
    static final class Opaque extends AbstractDataSource implements AutoCloseable {
        private final HikariDataSource pool;

        Opaque(HikariDataSource pool) {
            this.pool = pool;
        }

        @Override
        public Connection getConnection() throws SQLException {
            return pool.getConnection();
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return pool.getConnection(user, password);
        }

        @Override
        public void close() {
            pool.close();
        }
    }

    static String address(String server) {
        String name = "NEBIS_TEST_" + (server.equals("mysql-server") ? "mysql" : server.replace("mysql", "mariadb"))
                .toUpperCase(Locale.ROOT);
        return Objects.requireNonNull(System.getenv(name), "run this test with tools/servers: " + name);
    }

    static String url(String server) {
        return url(server, server.equals("h2") ? "" : address(server));
    }

    static String url(String server, String address) {
        return switch (server) {
            case "h2" -> "jdbc:h2:mem:" + UUID.randomUUID();
            case "postgres" -> "jdbc:postgresql://" + address + "/postgres";
            default -> (server.equals("mariadb") && System.getenv("NEBIS_MYSQLD") == null ? "jdbc:mariadb://"
                    : "jdbc:mysql://") + address + "/app";
        };
    }

    /** Sees only what is committed. */
    static JdbcTemplate observer(String url) {
        return new JdbcTemplate(new DriverManagerDataSource(url, USER, PASSWORD));
    }

    static JdbcTemplate administrator(String url) {
        return new JdbcTemplate(new DriverManagerDataSource(url, "admin", "admin-secret"));
    }

    /** Like all these pools, it has auto-commit off. */
    static HikariDataSource hikari(String url, int size) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername(USER);
        pool.setPassword(PASSWORD);
        pool.setMaximumPoolSize(size);
        pool.setAutoCommit(false);
        return pool;
    }

    static DataSource pool(String kind, String url, int size) throws SQLException {
        return switch (kind) {
            case "hikari" -> hikari(url, size);
            case "druid" -> druid(url, size);
            case "dbcp" -> dbcp(url, size);
            case "tomcat" -> tomcat(url, size);
            default -> new Opaque(hikari(url, size));
        };
    }

    private static DataSource druid(String url, int size) throws SQLException {
        DruidDataSource pool = new DruidDataSource();
        pool.setUrl(url);
        pool.setUsername(USER);
        pool.setPassword(PASSWORD);
        pool.setMaxActive(size);
        pool.setDefaultAutoCommit(false);
        pool.setFilters("stat,wall");
        return pool;
    }

    private static DataSource dbcp(String url, int size) {
        BasicDataSource pool = new BasicDataSource();
        pool.setUrl(url);
        pool.setUsername(USER);
        pool.setPassword(PASSWORD);
        pool.setMaxTotal(size);
        pool.setDefaultAutoCommit(false);
        return pool;
    }

    private static DataSource tomcat(String url, int size) {
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(url);
        pool.setUsername(USER);
        pool.setPassword(PASSWORD);
        pool.setMaxActive(size);
        pool.setDefaultAutoCommit(false);
        return pool;
    }
}
