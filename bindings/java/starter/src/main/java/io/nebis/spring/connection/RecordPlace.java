// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.spring.connection.host.Connector;
import io.nebis.spring.connection.host.HostThreads;
import io.nebis.spring.support.Getters;
import io.nebis.spring.support.NebisStartupException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * Where the record table is, if a pool's own settings select another database or schema than its URL. A native driver
 * sees only the URL, so instances with different kinds of connection would use different tables.
 */
enum RecordPlace {
    /** The URL and the pool lead to the same place. */
    BOTH,
    POOL,
    /** An instance with a native driver has created it there. */
    URL;

    private static final Pattern SELECTS_PLACE = Pattern.compile("(?i)options|database|dbname");
    private static final Pattern CHANGES_PLACE = Pattern.compile("(?i)\\buse\\s|search_path|set\\s+schema");
    private static final Pattern SETS_ROLE = Pattern.compile(
            "(?i)\\bset\\s+(session\\s+)?(role|authorization)\\b|set_config\\s*\\(\\s*'role'|(-c\\s*|--)role=");
    /** MySQL shows only the tables on which the session has a privilege. */
    private static final String ON_MYSQL = "SELECT DATABASE(), COUNT(*), COUNT(*) FROM information_schema.tables "
            + "WHERE table_schema = DATABASE() AND table_name = ?";
    private static final String ON_POSTGRES = "SELECT COALESCE(MAX(relnamespace::regnamespace::text), "
            + "current_schema()), COUNT(*), COUNT(*) FILTER (WHERE has_table_privilege(oid, 'UPDATE')) "
            + "FROM pg_class WHERE oid = to_regclass(quote_ident(?))";

    private record Found(String name, boolean hasTable, boolean mayUseTable) { }

    /** Asks the server, if the pool has a setting that could make a difference. */
    static RecordPlace of(JdbcConnection connection, DataSource pool, String table, String section) {
        if (connection.serverDriver() == null || !maySelectPlace(Pools.innermost(pool))) {
            return BOTH;
        }
        Found byPool = find(Connectors.of(pool), connection, table);
        if (byPool == null) {
            throw new NebisStartupException("Nebis cannot tell which database or schema the pool of "
                    + connection.origin() + " selects, because it gave no connection.",
                    "Make the database available, or select it in the URL.");
        }
        Found byUrl = findByUrl(connection, table);
        if (byUrl != null && Objects.equals(byUrl.name(), byPool.name())) {
            return BOTH;
        }
        if (byUrl == null || !byUrl.hasTable()) {
            return POOL;
        }
        if (byPool.hasTable()) {
            throw new NebisStartupException("The URL of " + connection.origin() + " selects '" + byUrl.name()
                    + "' and its pool selects '" + byPool.name() + "'. Both have the table " + table
                    + ", so instances could use different ones.", "Set " + EngineSettings.PREFIX + section
                    + ".url to the one that has this service's records. `nebis copy --keep-extra` merges the two.");
        }
        return URL;
    }

    /**
     * Returns whether the pool sets a role that Nebis should use too. On PostgreSQL, a role replaces the login's
     * privileges. So a login that can use the record table keeps it, because the role may lack the other tables.
     */
    static boolean needsRoleOfPool(JdbcConnection connection, DataSource pool, String table) {
        DataSource innermost = Pools.innermost(pool);
        if (!SETS_ROLE.matcher(initialSql(innermost) + " " + options(innermost).get("options")).find()) {
            return false;
        }
        Found byPool = find(Connectors.of(pool), connection, table);
        if (byPool == null) {
            return false;
        }
        Found byUrl = findByUrl(connection, table);
        return byUrl == null || !byUrl.mayUseTable() || connection.serverDriver().equals("mysql");
    }

    private static boolean maySelectPlace(DataSource pool) {
        return Getters.read(pool, "getCatalog", "getDefaultCatalog", "getDefaultSchema") != null
                || SELECTS_PLACE.matcher(options(pool).keySet().toString()).find()
                || CHANGES_PLACE.matcher(initialSql(pool)).find();
    }

    private static Map<?, ?> options(DataSource pool) {
        return Getters.read(pool, "getDataSourceProperties", "getConnectProperties") instanceof Map<?, ?> options
                ? options : Map.of();
    }

    private static String initialSql(DataSource pool) {
        return String.valueOf(Getters.read(pool, "getConnectionInitSql", "getConnectionInitSqls", "getInitSQL"));
    }

    private static Found findByUrl(JdbcConnection database, String table) {
        return find(Connectors.of(database.url(), database.username(), database::password), database, table);
    }

    /** Returns null if there is no connection. */
    private static Found find(Connector connector, JdbcConnection database, String table) {
        String query = database.serverDriver().equals("mysql") ? ON_MYSQL : ON_POSTGRES;
        try (HostThreads threads = new HostThreads("nebis-jdbc")) {
            return threads.call(() -> {
                try (Connection connection = connector.open().call();
                        PreparedStatement statement = connection.prepareStatement(query)) {
                    statement.setString(1, table);
                    ResultSet row = statement.executeQuery();
                    row.next();
                    return new Found(row.getString(1), row.getInt(2) > 0, row.getInt(3) > 0);
                }
            }, EngineSettings.DEFAULT_LIMIT.toMillis());
        } catch (ExecutionException | TimeoutException e) {
            return null;
        }
    }
}
