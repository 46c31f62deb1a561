// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.Inquiry;
import java.lang.ScopedValue.CallableOp;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Runs each {@link Inquiry} on the connection of its statements or, if that is gone, on another to their database. */
final class JdbcInquiries {
    private static final Log LOG = LogFactory.getLog(JdbcInquiries.class);
    private static final ScopedValue<Boolean> ASKING = ScopedValue.newInstance();

    private JdbcInquiries() { }

    /** Returns whether this thread's statements are Nebis's own questions. */
    static boolean isAsking() {
        return ASKING.isBound();
    }

    /** Runs a statement of Nebis itself, which is no write of any attempt. */
    static boolean unwatched(CallableOp<Boolean, SQLException> statement) throws SQLException {
        return ScopedValue.where(ASKING, true).call(statement);
    }

    /** Runs a query of Nebis itself, also within another. One that fails has no rows. */
    static List<String[]> rowsOrNone(Connection connection, String query) {
        return ScopedValue.where(ASKING, true).call(() -> {
            try (Statement statement = connection.createStatement()) {
                return rowsOf(statement, query);
            } catch (SQLException | RuntimeException failure) {
                LOG.debug("The database did not answer " + query, failure);
                return List.of();
            }
        });
    }

    /** Settles the doubts. It throws nothing, and leaves an open transaction as it was. */
    static void ask(List<Doubts.Group> groups, DoubtResolver resolver) {
        ScopedValue.where(ASKING, true).run(() -> groups.forEach(group -> ask(group, resolver)));
    }

    private static void ask(Doubts.Group group, DoubtResolver resolver) {
        WatchedConnection own = group.sessions().map(WatchedConnection.class::cast)
                .filter(session -> session.usableConnection() != null).findFirst().orElse(null);
        Inquiry inquiry = new Inquiry(group.doubts(), resolver.readOnly(), own != null && group.isOpen());
        try {
            String query = inquiry.nextQuery();
            if (query != null && own != null) {
                runOnOwn(inquiry, query, own);
            } else if (query != null) {
                runOnAnother(inquiry, query, group.database(), resolver);
            }
        } catch (SQLException | RuntimeException failure) {
            Inquiry.logFailure(failure, failure instanceof SQLException error ? error.getSQLState() : null);
        } finally {
            inquiry.conclude();
        }
    }

    /** A second connection could wait for this one, as when JPA keeps it for a whole web request. */
    private static void runOnOwn(Inquiry inquiry, String query, WatchedConnection own) throws SQLException {
        Connection connection = own.usableConnection();
        boolean beginsTransaction = own.isBetweenTransactions();
        try {
            run(inquiry, query, connection);
        } finally {
            if (beginsTransaction) {
                connection.rollback();
            }
        }
    }

    /** The connection is only closed, never rolled back: some data sources return that of the current transaction. */
    private static void runOnAnother(Inquiry inquiry, String query, Object url, DoubtResolver resolver)
            throws SQLException {
        for (DataSource source : resolver.dataSources()) {
            try (Connection connection = connectTo(source)) {
                if (connection != null && url.equals(connection.getMetaData().getURL())) {
                    resolver.prefer(source);
                    run(inquiry, query, connection);
                    return;
                }
            }
        }
        throw new SQLException("no DataSource bean has a connection to their database now");
    }

    /** Returns null if the data source fails, or cannot be used outside the method, as some that route cannot. */
    private static Connection connectTo(DataSource source) {
        try {
            return source.getConnection();
        } catch (SQLException | RuntimeException failure) {
            LOG.debug("A data source gave no connection", failure);
            return null;
        }
    }

    private static void run(Inquiry inquiry, String firstQuery, Connection connection) throws SQLException {
        // On PostgreSQL, an error would abort the application's transaction.
        boolean guarded = inquiry.needsSavepoint() && !connection.getAutoCommit();
        Savepoint savepoint = guarded ? connection.setSavepoint() : null;
        try (Statement statement = connection.createStatement()) {
            if (inquiry.canBeCancelled()) {
                statement.setQueryTimeout(Inquiry.TIMEOUT_SECONDS);
            }
            for (String query = firstQuery; query != null; query = inquiry.nextQuery()) {
                inquiry.accept(rowsOf(statement, query));
            }
        } catch (SQLException | RuntimeException failure) {
            if (savepoint != null) {
                connection.rollback(savepoint);
            }
            throw failure;
        }
        if (savepoint != null) {
            connection.releaseSavepoint(savepoint);
        }
    }

    private static List<String[]> rowsOf(Statement statement, String query) throws SQLException {
        List<String[]> rows = new ArrayList<>();
        try (ResultSet result = statement.executeQuery(query)) {
            int columns = Math.min(result.getMetaData().getColumnCount(), Inquiry.MAX_COLUMNS);
            while (result.next()) {
                String[] row = new String[columns];
                for (int i = 0; i < columns; i++) {
                    row[i] = result.getString(i + 1);
                }
                rows.add(row);
            }
        }
        return rows;
    }
}
