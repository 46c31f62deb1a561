// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.NativeRules;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.connection.host.Connector;
import io.nebis.spring.connection.host.HostThreads;
import io.nebis.spring.connection.host.JdbcHost;
import io.nebis.spring.support.NebisStartupException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/** Connects one data source of the engine to a database, with the native driver or with JDBC. */
final class DatabaseChoice {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseChoice.class);
    private static final String DRIVER = "host-sql";
    private static final String[] LOGIN_KEYS = {"username", "user", "password", "password-file"};
    private static final String[] TLS_KEYS =
        {"tls", "sslmode", "ssl-mode", "tls-ca-file", "tls-cert-file", "tls-key-file", "tls-server-name"};
    private static final String[] TUNING_KEYS =
        {"connect-timeout-millis", "statement-timeout-millis", "connections", "connection-wait-millis"};

    private final EngineSettings settings;
    private final ConnectionChoice choice;
    private final String section;

    DatabaseChoice(EngineSettings settings, ConnectionChoice choice, String section) {
        this.settings = settings;
        this.choice = choice;
        this.section = section;
    }

    /** Uses one of the application's databases. {@code bean} may be null. */
    void borrow(JdbcConnection connection, DataSource bean) {
        DataSource pool = connection.poolBehind(bean);
        if (!connection.isSupported() && tryUnknown(pool, connection.origin())) {
            return;
        }
        CurrentPool current = pool == null || settings.hasAny(section, "username", "user") ? null
                : new CurrentPool(bean, connection, pool);
        RecordPlace place = current == null ? RecordPlace.BOTH : RecordPlace.of(connection, pool, table(), section);
        if (place == RecordPlace.POOL) {
            requireJdbc(connection);
            useJdbc(connection, current, "its pool selects another database or schema than its URL");
            return;
        }
        CurrentPool usable = place == RecordPlace.URL ? null : current;
        boolean ownLogin = settings.hasAny(section, LOGIN_KEYS);
        boolean prefersNative = usable == null || ownLogin;
        String driver = connection.serverDriver();
        String reason = driver == null ? null
                : choice.reasonForApplication(driver, () -> prefersNative ? null : obstacle(connection, pool));
        if (reason != null) {
            useJdbc(connection, usable, reason);
            return;
        }
        boolean mayFallBack = driver != null && choice.allowsApplication() && !prefersNative
                && !settings.hasAny(section, TLS_KEYS);
        connection.copyTo(settings, section);
        createEmbeddedTables(connection);
        if (driver != null && current != null && !ownLogin) {
            settings.followLogin(section, current::login);
        }
        choice.logNative(section, settings.origin(section + ".url"));
        if (mayFallBack) {
            onFailure(StartupErrors::concernsNativeConnection,
                    problem -> useJdbc(connection, usable, "the native driver cannot connect: " + problem));
        }
    }

    private void requireJdbc(JdbcConnection connection) {
        if (!choice.allowsApplication()) {
            throw new NebisStartupException("The pool of " + connection.origin() + " selects another database or "
                    + "schema than its URL, which a native driver cannot follow.", "Select it in the URL, remove "
                    + ConnectionChoice.PROPERTY + ", or set " + EngineSettings.PREFIX + section + ".url.");
        }
    }

    private void onFailure(Predicate<NativeException> condition, Consumer<String> change) {
        Map<String, String> chosen = settings.section(section);
        settings.addFallback(failure -> {
            // A customizer may have chosen another database or login since.
            boolean applies = condition.test(failure) && chosen.equals(settings.section(section));
            if (applies) {
                change.accept(StartupErrors.problem(failure, settings));
            }
            return applies;
        });
    }

    /** A data source with a JDBC URL of its own also works on a platform without the native driver. */
    void useOwnUrl() {
        String url = settings.get(section + ".url");
        JdbcConnection connection = url == null ? null : JdbcConnection.ofUrl(url, settings.origin(section + ".url"));
        if (connection != null) {
            createEmbeddedTables(connection);
        }
        String driver = connection == null ? null : connection.serverDriver();
        if (driver != null && !choice.hasDriver(driver)) {
            useJdbc(connection, null, choice.reasonForApplication(driver, () -> null));
        }
    }

    private void createEmbeddedTables(JdbcConnection connection) {
        if (connection.url().startsWith("jdbc:sqlite:")) {
            settings.offer(section + ".create-schema", "true", "the default");
        }
    }

    /** Keeps the records in an embedded database if it can hold them. */
    void useEmbedded(JdbcConnection connection, DataSource pool) {
        // The other keys are meant for the production database.
        settings.section(section).keySet().stream().filter(key -> !key.endsWith(".require-durable-commits"))
                .forEach(settings::remove);
        if (pool == null || !connection.isH2() || !choice.allowsApplication()) {
            useMemory(connection,
                    choice.allowsApplication() ? "it is not an H2 DataSource" : "nebis.connections is native");
            return;
        }
        settings.put(section + ".create-schema", "true");
        useJdbc(connection, () -> pool, "the database is H2");
        onFailure(failure -> failure.code().matches("sql-unsupported-server|h2-(permission|readonly)"),
                problem -> useMemory(connection, problem));
    }

    /** A restart must not lose the records of rows that stay. */
    private void useMemory(JdbcConnection connection, String problem) {
        String key = EngineSettings.PREFIX + section;
        if (!connection.isInMemory()) {
            throw new NebisStartupException("The embedded database of " + connection.origin() + " cannot hold Nebis's "
                    + "records: " + problem, "Set " + key + ".url to another database, such as jdbc:sqlite:nebis.db. "
                    + "In tests, set " + key + ".driver=memory.");
        }
        remove("create-schema", "require-durable-commits");
        settings.put(section + ".driver", "memory");
        LOG.info("Records are kept in memory, like the application's rows. Its database cannot hold them: {}", problem);
    }

    /** Asks a DataSource whose URL is hidden or unknown what it connects to. Returns false if that is not supported. */
    boolean tryUnknown(DataSource pool, String origin) {
        if (pool == null || !choice.allowsApplication() || settings.hasAny(section, "username", "user")
                || Pools.choosesTarget(Pools.innermost(pool))) {
            return false;
        }
        String product = product(pool);
        if (!product.matches("(?s)(MySQL|MariaDB|PostgreSQL|H2) .*")) {
            return false;
        }
        remove(TLS_KEYS);
        useHost(Connectors.following(() -> pool), origin,
                product.startsWith("H2") ? "the database is H2" : "it shows no URL that a native driver can use");
        return true;
    }

    private String obstacle(JdbcConnection connection, DataSource pool) {
        if (RecordPlace.needsRoleOfPool(connection, pool, table())) {
            return "its pool sets a role for each connection";
        }
        if (connection.hasCloudLogin() || Pools.computesPassword(Pools.innermost(pool))) {
            return "Java code supplies its login";
        }
        return connection.serverDriver().equals("mysql") && product(pool).contains("TiDB")
                ? "the database is TiDB" : null;
    }

    /** Returns the server's name and version, or an empty text if it does not respond. */
    private String product(DataSource pool) {
        try (HostThreads threads = new HostThreads("nebis-jdbc")) {
            Connector connector = Connectors.of(pool);
            return threads.call(() -> {
                try (Connection connection = connector.open().call()) {
                    DatabaseMetaData about = connection.getMetaData();
                    return about.getDatabaseProductName() + " " + about.getDatabaseProductVersion();
                }
            }, EngineSettings.DEFAULT_LIMIT.toMillis());
        } catch (ExecutionException | TimeoutException e) {
            // The message of the cause may quote a URL with a password.
            LOG.warn("The DataSource for {}{} gave no connection ({}), so its kind of database is not known",
                    EngineSettings.PREFIX, section, NestedExceptionUtils.getMostSpecificCause(e).getClass().getName());
            return "";
        }
    }

    private void useJdbc(JdbcConnection connection, Supplier<DataSource> pool, String reason) {
        String ownUser = value("username") != null ? value("username") : value("user");
        String user = ownUser != null ? ownUser : connection.username();
        settings.setHostLocation(section, NativeRules.location(connection.url(), null, user));
        if (pool != null) {
            remove(TLS_KEYS);  // the pool has its own
            useHost(Connectors.following(pool), connection.origin(), reason);
            return;
        }
        if (settings.hasAny(section, TLS_KEYS)) {
            throw new NebisStartupException(EngineSettings.PREFIX + section + " has TLS keys of the native driver, but "
                    + "it connects with JDBC, because " + reason + ".",
                    "Put the TLS options into the JDBC URL instead.");
        }
        String file = value("password-file");
        String password = ownUser != null || value("password") != null ? value("password") : connection.password();
        useHost(Connectors.of(connection.url(), user, () -> file == null ? password
                : Files.readString(Path.of(file)).replaceFirst("[\\r\\n]+\\z", "")), connection.origin(), reason);
    }

    private void useHost(Connector connector, String origin, String reason) {
        remove("url");
        remove(LOGIN_KEYS);
        remove(TUNING_KEYS);
        settings.useHost(section, DRIVER, origin, () -> new JdbcHost(connector));
        if (connector.pooled()) {
            settings.setPooledHost(section);
        }
        ConnectionChoice.logApplication(section, origin, reason);
    }

    private String table() {
        return Objects.requireNonNullElse(settings.get("table-name"), "idempotent_record");
    }

    private String value(String key) {
        return settings.get(section + "." + key);
    }

    private void remove(String... keys) {
        Stream.of(keys).forEach(key -> settings.remove(section + "." + key));
    }
}
