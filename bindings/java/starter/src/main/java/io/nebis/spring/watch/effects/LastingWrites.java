// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.Transactions;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.commons.logging.LogFactory;

/**
 * The names in one database whose writes do not end with their transaction, or cannot be followed. Such a write is an
 * effect like a call to another service. They are read at the start, because the mark must precede the statement.
 *
 * @param tables those without transactions
 * @param functions those that write through another connection
 * @param views those that write, and whose definitions the user may not read
 */
public record LastingWrites(Set<String> tables, Set<String> functions, Set<String> views) {
    private static final LastingWrites NONE = new LastingWrites(Set.of(), Set.of(), Set.of());
    private static final Map<String, LastingWrites> BY_URL = new ConcurrentHashMap<>();
    private static final String TABLES = "SELECT table_name FROM information_schema.tables WHERE table_schema = "
            + "'%s' AND engine IN ('MyISAM', 'MRG_MYISAM', 'Aria', 'MEMORY', 'ARCHIVE', 'CSV', 'FEDERATED')";
    private static final String HIDDEN_VIEWS = "SELECT table_name FROM information_schema.views WHERE table_schema = "
            + "'%s' AND CHAR_LENGTH(COALESCE(view_definition, '')) = 0 LIMIT 1000";
    private static final String LINKING_FUNCTIONS = "SELECT proname, prosrc FROM pg_catalog.pg_proc p JOIN "
            + "pg_catalog.pg_language l ON l.oid = prolang WHERE lanname IN ('sql', 'plpgsql') "
            + "AND prosrc ~* 'dblink|pg_background'";
    /** The functions that take a statement for another connection. */
    private static final Pattern LINK = Pattern.compile("dblink(_exec|_send_query)?|pg_background_launch");
    private static final Pattern CHANGE =
            Pattern.compile("(?i)\\b(dblink_exec|insert|update|delete|merge|truncate|call)\\b");
    private static final int REFUSED_IN_READ_ONLY_TRANSACTION = 1792;

    /** Reads them from a connection that nobody else uses. What the server does not answer stays unknown. */
    public static void learn(Connection connection) throws SQLException {
        SqlDialect dialect = SqlDialect.of(connection.getMetaData().getDatabaseProductName());
        LastingWrites found = NONE;
        if (dialect == SqlDialect.MYSQL) {
            // Druid's wall does not allow DATABASE() in a condition.
            String schema = String.valueOf(connection.getCatalog()).replace("\\", "\\\\").replace("'", "''");
            found = new LastingWrites(names(JdbcInquiries.rowsOrNone(connection, TABLES.formatted(schema))), Set.of(),
                    writingViews(connection, schema));
        } else if (dialect == SqlDialect.POSTGRES) {
            found = new LastingWrites(Set.of(), names(JdbcInquiries.rowsOrNone(connection, LINKING_FUNCTIONS).stream()
                    .filter(row -> CHANGE.matcher(row[1]).find()).toList()), Set.of());
        }
        BY_URL.put(String.valueOf(connection.getMetaData().getURL()), found);
    }

    /** Reports a statement that uses one of them. Run the result if it has changed no row. */
    static Runnable before(SqlStatement sql, WatchedConnection session, boolean autoCommit, ReadOnlyFunctions readOnly)
            throws SQLException {
        LastingWrites known = BY_URL.getOrDefault((String) session.database(), NONE);
        CallingAttempt attempt = EffectScope.current();
        if (attempt == null) {
            return CallingAttempt.UNCOUNTED;
        }
        try {
            anyOf(known.views, sql.names()).ifPresent(view -> attempt.beforeEffect("a write of the view " + view));
            if (autoCommit) {
                return CallingAttempt.UNCOUNTED; // the watch follows such a write by itself
            }
            sql.calls().stream().filter(call -> known.writesElsewhere(call, sql) && !readOnly.include(call)).findAny()
                    .ifPresent(call -> attempt.beforeEffect("a write through " + call.name() + "()"));
            return anyOf(known.tables, sql.names()).flatMap(any -> anyOf(known.tables, sql.targets(session.dialect())))
                    .map(table -> attempt.beforeEffect("a write to " + table + ", a table without transactions"))
                    .orElse(CallingAttempt.UNCOUNTED);
        } catch (IllegalStateException unmarked) {
            throw new SQLTransactionRollbackException(unmarked.getMessage(), "40000");
        }
    }

    /** A parameter may be the linked statement. */
    private boolean writesElsewhere(SqlStatement.Call call, SqlStatement sql) {
        return functions.contains(call.name().toLowerCase(Locale.ROOT)) || LINK.matcher(call.name()).matches()
                && (CHANGE.matcher(sql.text()).find() || sql.text().contains("?"));
    }

    /** MySQL refuses to open a view in a read-only transaction if one of its functions writes, even for no row. */
    private static Set<String> writingViews(Connection connection, String schema) {
        List<String[]> hidden = JdbcInquiries.rowsOrNone(connection, HIDDEN_VIEWS.formatted(schema));
        Set<String> writing = new HashSet<>();
        if (hidden.isEmpty() || Transactions.isActive()) {
            return writing;
        }
        try (Statement probe = connection.createStatement()) {
            probe.execute("START TRANSACTION READ ONLY");
            try {
                writing.addAll(names(hidden.stream().filter(row -> isRefused(probe, row[0])).toList()));
            } finally {
                probe.execute("ROLLBACK");
            }
        } catch (SQLException refused) {
            LogFactory.getLog(LastingWrites.class).debug("The database did not say which views write", refused);
        }
        return writing;
    }

    private static boolean isRefused(Statement probe, String view) {
        try {
            probe.execute("SELECT * FROM `" + view.replace("`", "``") + "` LIMIT 0");
            return false;
        } catch (SQLException failure) {
            return failure.getErrorCode() == REFUSED_IN_READ_ONLY_TRANSACTION;
        }
    }

    private static Set<String> names(List<String[]> rows) {
        return rows.stream().map(row -> row[0].toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
    }

    private static Optional<String> anyOf(Set<String> known, Set<String> names) {
        return known.isEmpty() ? Optional.empty()
                : names.stream().map(name -> name.toLowerCase(Locale.ROOT)).filter(known::contains).findAny();
    }
}
