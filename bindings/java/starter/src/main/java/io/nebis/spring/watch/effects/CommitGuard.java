// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.SqlDialect;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Set;
import java.util.stream.StreamSupport;

/**
 * Finds out whether the server has discarded a transaction's writes after an error that the application caught. Drivers
 * report the commit as a success even then: PostgreSQL rolls back instead, and MySQL commits only what followed.
 */
final class CommitGuard {
    /** A snapshot conflict, a full lock table and a deadlock. */
    private static final Set<Integer> MYSQL_ROLLBACKS = Set.of(1020, 1206, 1213);
    private static final int MYSQL_LOCK_TIMEOUT = 1205;
    private static final int MAX_CAUSES = 32;

    /** The error that may have ended the transaction, or null. */
    private SQLException suspect;
    private boolean certain;

    /** Notes the error of a statement that followed a guarded write. */
    void failed(SQLException failure, SqlDialect dialect) {
        // A batch has the server's error as a cause.
        StreamSupport.stream(failure.spliterator(), false).limit(MAX_CAUSES).filter(SQLException.class::isInstance)
                .forEach(error -> classify((SQLException) error, dialect));
    }

    private void classify(SQLException error, SqlDialect dialect) {
        boolean rollsBack = switch (dialect) {
            case POSTGRES -> false; // a rollback to a savepoint can repair any error
            case MYSQL -> MYSQL_ROLLBACKS.contains(error.getErrorCode());
            case OTHER -> Objects.toString(error.getSQLState(), "").startsWith("40");
        };
        boolean mayRollBack = dialect == SqlDialect.POSTGRES
                || dialect == SqlDialect.MYSQL && error.getErrorCode() == MYSQL_LOCK_TIMEOUT;
        if (rollsBack || mayRollBack && suspect == null) {
            suspect = error;
        }
        certain |= rollsBack;
    }

    /** A procedure has rolled back a guarded write. */
    void discarded() {
        if (!certain) {
            suspect = new SQLException("A stored procedure has rolled back its caller's transaction");
        }
        certain = true;
    }

    /** Returns why the transaction must not commit, or null. It asks the server only after an error. */
    SQLException objection(Connection connection, SqlDialect dialect) {
        if (suspect == null || !certain && hasSurvived(connection, dialect)) {
            return null;
        }
        return new SQLTransactionRollbackException("The transaction was rolled back, because the database discarded "
                + "the writes of an @Idempotent method after an error that the application caught. Let that error end "
                + "the transaction, or run the statement in a transaction of its own.", "40000", suspect);
    }

    void transactionEnded() {
        suspect = null;
        certain = false;
    }

    private static boolean hasSurvived(Connection connection, SqlDialect dialect) {
        String query = dialect == SqlDialect.MYSQL ? "SELECT @@innodb_rollback_on_timeout" : "SELECT false";
        try (Statement statement = connection.createStatement(); ResultSet rolledBack = statement.executeQuery(query)) {
            return rolledBack.next() && !rolledBack.getBoolean(1);
        } catch (SQLException aborted) {
            return false;
        }
    }
}
