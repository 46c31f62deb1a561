// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.spring.support.Getters;
import io.nebis.spring.support.NebisStartupException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/** Gives the application's own connections to the data sources and the lock service for which the user named none. */
public final class SpringConnections {
    private static final String PRIMARY = "primary";
    private static final Pattern SECTION = Pattern.compile("datasources\\.(.+)\\.[^.]+");

    private final EngineSettings settings;
    private final Environment environment;
    private final ConfigurableListableBeanFactory beans;
    private final ConnectionChoice choice;
    private boolean recordsInMemory;

    public SpringConnections(EngineSettings settings, Environment environment, ConfigurableListableBeanFactory beans) {
        this(settings, environment, beans, new ConnectionChoice(environment));
    }

    public SpringConnections(EngineSettings settings, Environment environment, ConfigurableListableBeanFactory beans,
                             ConnectionChoice choice) {
        this.choice = choice;
        this.settings = settings;
        this.environment = environment;
        this.beans = beans;
    }

    public void apply() {
        applyPrimaryKeysToNamedSource();
        RedisSections redis = new RedisSections(settings, environment, beans, choice);
        boolean recordsInRedis = false;
        for (String name : dataSourceNames()) {
            String section = "datasources." + name;
            if (hasAddress(section)) {
                new DatabaseChoice(settings, choice, section).useOwnUrl();
                continue;
            }
            String driver = settings.get(section + ".driver");
            if (driver == null && borrowDatabase(name)) {
                continue;
            }
            if ("redis".equals(driver) || driver == null && name.equals(PRIMARY)) {
                boolean borrowed = redis.borrow(section);
                recordsInRedis |= borrowed;
                if (!borrowed && driver == null) {
                    throw askForStore(section);
                }
            }
        }
        // A lock service saves no work in front of a store in the same Redis, or in memory.
        String lock = settings.get("lock.driver");
        if (!hasAddress("lock") && ("redis".equals(lock) || lock == null && !recordsInRedis && !recordsInMemory)) {
            if (redis.borrow("lock") && lock == null) {
                settings.setAutomaticLock();
                leaveTransactionsUnlocked();
            }
        }
        redis.connectRemaining();
    }

    /** The record keeps duplicates away from a transaction. Redis stays connected, for other methods and purges. */
    private void leaveTransactionsUnlocked() {
        if (!settings.hasAny("lock", "cache-only")) {
            settings.offer("lock.skip-atomic", "true", "the default");
        }
        settings.offer("lock.cache-only", "true", "the default");
    }

    /** Without an address, the section {@code primary} describes the database that {@code datasource-name} selects. */
    private void applyPrimaryKeysToNamedSource() {
        String name = Objects.requireNonNullElse(settings.get("datasource-name"), PRIMARY);
        String from = "datasources." + PRIMARY;
        String to = "datasources." + name;
        if (name.equals(PRIMARY) || keysOf(from).isEmpty() || !isBorrowed(from) || !isBorrowed(to)) {
            return;
        }
        settings.offer(to + ".create-schema", settings.get(from + ".create-schema"),
                settings.origin(from + ".create-schema"));
        // A usable primary stays, because an annotation may name it.
        JdbcConnection primary = primaryConnection(primaryBean());
        if (!isDataSourceBean(PRIMARY) && (primary == null || !primary.isSupported())
                && keysOf(from).equals(List.of(from + ".create-schema"))) {
            settings.remove(from + ".create-schema");
        }
    }

    private List<String> keysOf(String section) {
        return settings.keys().stream().filter(key -> key.startsWith(section + ".")).toList();
    }

    private boolean isBorrowed(String section) {
        return !hasAddress(section) && !settings.hasAny(section, "driver");
    }

    private boolean isDataSourceBean(String name) {
        return beans.containsBean(name) && beans.isTypeMatch(name, DataSource.class);
    }

    private DataSource primaryBean() {
        return beans.getBeanProvider(DataSource.class).getIfUnique();
    }

    private Set<String> dataSourceNames() {
        Set<String> names = new TreeSet<>();
        for (String key : settings.keys()) {
            Matcher section = SECTION.matcher(key);
            if (section.matches()) {
                names.add(section.group(1));
            } else if (key.endsWith(".datasource-name")) {
                names.add(settings.get(key));
            }
        }
        names.add(Objects.requireNonNullElse(settings.get("datasource-name"), PRIMARY));
        return names;
    }

    private boolean hasAddress(String section) {
        return settings.hasAny(section, "url", "address", "host", "port", "path");
    }

    private boolean borrowDatabase(String name) {
        String section = "datasources." + name;
        DataSource bean = null;
        JdbcConnection connection;
        if (isDataSourceBean(name)) {
            bean = beans.getBean(name, DataSource.class);
            connection = JdbcConnection.of(Pools.byDefault(bean), "the DataSource bean '" + name + "'");
        } else if (name.equals(PRIMARY)) {
            bean = primaryBean();
            connection = primaryConnection(bean);
        } else if (Pools.named(primaryBean(), name) instanceof DataSource target) {
            bean = target;
            connection = JdbcConnection.of(target, "the routing target '" + name + "'");
        } else {
            throw new NebisStartupException("The data source '" + name + "' has no address, and there is no DataSource "
                    + "bean of that name.", ownAddressRemedy(section));
        }
        DatabaseChoice database = new DatabaseChoice(settings, choice, section);
        if (connection == null) {
            if (database.tryUnknown(bean, "the DataSource bean")) {
                settings.borrow(name, bean, null);
                return true;
            }
            if (dataSourceBeans().isEmpty()) {
                return false;
            }
            throw new NebisStartupException("Nebis cannot tell which database should hold its records: " + (bean == null
                    ? "no DataSource bean is primary." : bean.getClass().getName() + " does not show a JDBC URL."),
                    ownAddressRemedy(section));
        }
        DataSource pool = connection.poolBehind(bean);
        if (connection.isEmbedded()) {
            recordsInMemory |= name.equals(Objects.requireNonNullElse(settings.get("datasource-name"), PRIMARY));
            database.useEmbedded(connection, pool);
        } else {
            database.borrow(connection, bean);
        }
        settings.borrow(name, bean, pool);
        return true;
    }

    private JdbcConnection primaryConnection(DataSource bean) {
        // A test database replaces the bean and leaves spring.datasource as it is.
        Class<?> embedded = Getters.firstClass(beans.getBeanClassLoader(),
                "org.springframework.jdbc.datasource.embedded.EmbeddedDatabase");
        JdbcConnection connection = JdbcConnection.of(embedded != null && embedded.isInstance(bean)
                ? Pools.byDefault(bean) : Pools.behindProxies(bean), "spring.datasource");
        if (connection == null) {
            connection = JdbcConnection.of(Getters.bean(beans,
                    "org.springframework.boot.autoconfigure.jdbc.JdbcConnectionDetails",
                    "org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails"), "JdbcConnectionDetails");
        }
        if (connection == null) {
            connection = JdbcConnection.of(environment);
        }
        return connection != null ? connection
                : JdbcConnection.of(Pools.byDefault(bean), "the default target of the DataSource");
    }

    private List<String> dataSourceBeans() {
        return List.of(beans.getBeanNamesForType(DataSource.class));
    }

    private String ownAddressRemedy(String section) {
        return "Set " + EngineSettings.PREFIX + section + ".url, with username and password, or set "
                + EngineSettings.PREFIX + "datasource-name to the name of a connection pool. DataSource beans: "
                + dataSourceBeans() + ".";
    }

    /** Returns the property with which the application names its MongoDB, or null. */
    private String mongoProperty() {
        return Stream.of("spring.mongodb.uri", "spring.data.mongodb.uri", "spring.mongodb.host",
                "spring.data.mongodb.host").filter(environment::containsProperty).findFirst().orElse(null);
    }

    private NebisStartupException askForMongo(String section, String property) {
        String problem = "The application's only database is MongoDB, which Nebis does not use unless it is told to.";
        String remedy = !choice.hasDriver("mongodb") ? "This platform's library has no MongoDB store, so set "
                + EngineSettings.PREFIX + section + ".url to a Redis or an SQL database."
                : "Set " + EngineSettings.PREFIX + section + ".url="
                + (property.endsWith("uri") ? "${" + property + "}" : "mongodb://host/database")
                + ", and install libmongoc; see docs/stores.md.";
        return new NebisStartupException(problem, remedy + " If the application has run with Nebis before, its records "
                + "are in the SQLite file nebis.db. Move them with `nebis copy` first, or their retries run again; see "
                + "docs/operate/data.md.");
    }

    /** A file or memory would hide the instances' keys from each other. */
    private NebisStartupException askForStore(String section) {
        if (mongoProperty() != null) {
            return askForMongo(section, mongoProperty());
        }
        String key = EngineSettings.PREFIX + section;
        return new NebisStartupException("Nebis has no place for its records: the application has neither a "
                + "DataSource nor Redis.", "Add one of them, or set " + key + ".url to a database that all instances "
                + "share." + (!choice.hasDriver("sqlite") ? "" : " A single instance can use " + key
                + ".url=jdbc:sqlite:nebis.db, where an earlier release has kept its records.") + " In tests, set " + key
                + ".driver=memory.");
    }
}
