// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.Statement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;

/**
 * Runs an UPDATE in the application's transaction on PostgreSQL, where a failed statement would abort the transaction.
 * So a savepoint comes first, in the same round trip if possible.
 */
final class SavepointUpdates {
    private static final String SAVEPOINT = "SAVEPOINT nebis_mark";
    private static final String ALREADY_FAILED = "25P02";

    private volatile boolean joinsStatements;

    SavepointUpdates(DatabaseMetaData about) throws SQLException {
        // With that option, the driver has the server check the UPDATE before it runs the first statement.
        joinsStatements = "PostgreSQL JDBC Driver".equals(about.getDriverName())
                && !about.getURL().contains("prepareThreshold=-1");
    }

    /** Returns whether it changed a row. Otherwise the transaction is as it was. */
    boolean run(Connection connection, Statement statement) throws SQLException {
        if (!joinsStatements) {
            return runSeparately(connection, statement);
        }
        try (PreparedStatement both = connection.prepareStatement(SAVEPOINT + "; " + statement.text())) {
            Database.bind(both, statement);
            both.execute();
            both.getMoreResults();
            return both.getUpdateCount() > 0;
        } catch (SQLException failure) {
            if (failure.getSQLState() == null) { // a filter, such as Druid's, allows only one statement
                joinsStatements = false;
                return runSeparately(connection, statement);
            }
            if (!ALREADY_FAILED.equals(failure.getSQLState())) {
                undo(connection, failure);
            }
            return false;
        }
    }

    private static void undo(Connection connection, SQLException cause) throws SQLException {
        try (java.sql.Statement plain = connection.createStatement()) {
            try {
                plain.execute("ROLLBACK TO " + SAVEPOINT);
            } catch (SQLException noSavepoint) {
                plain.execute("SELECT 1"); // succeeds if the driver's `autosave` has undone both statements
            }
        } catch (SQLException aborted) {
            throw new SQLTransactionRollbackException("The transaction failed while Nebis marked its record. Retry "
                    + "with the same key.", "40000", cause);
        }
    }

    private static boolean runSeparately(Connection connection, Statement statement) throws SQLException {
        Savepoint before = null;
        try (PreparedStatement update = connection.prepareStatement(statement.text())) {
            before = connection.setSavepoint();
            Database.bind(update, statement);
            return update.executeUpdate() > 0;
        } catch (SQLException failure) {
            if (before != null) {
                connection.rollback(before);
            } else if (failure.getSQLState() != null && !ALREADY_FAILED.equals(failure.getSQLState())) {
                throw failure;
            }
            return false;
        }
    }
}
