// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.jni.NativeRules;
import io.nebis.jni.Statement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.HashSet;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One of the application's databases, and how to finish a record in its transactions. */
final class Database {
    private static final String GALERA = "wsrep_on";
    private static final String SNAPSHOTS = "innodb_snapshot_isolation";

    private final DataSource dataSource;
    private final String product;
    private final String location;
    private final int defaultIsolation;
    private final Set<String> enabledVariables = new HashSet<>();

    private Database(DataSource dataSource, Connection connection) throws SQLException {
        DatabaseMetaData about = connection.getMetaData();
        this.dataSource = dataSource;
        product = about.getDatabaseProductName();
        defaultIsolation = connection.getTransactionIsolation();
        // MySQL's driver adds the client's host to the user name.
        location = isMysql() || isPostgres() ? NativeRules.location(about.getURL(), connection.getCatalog(),
                isMysql() ? about.getUserName().replaceFirst("@[^@]*$", "") : about.getUserName()) : "";
        if (isMysql()) {
            try (java.sql.Statement show = connection.createStatement(); ResultSet rows = show.executeQuery(
                    "SHOW VARIABLES WHERE Variable_name IN ('" + GALERA + "', '" + SNAPSHOTS + "') AND Value = 'ON'")) {
                while (rows.next()) {
                    enabledVariables.add(rows.getString(1));
                }
            }
        }
    }

    static Database inspect(DataSource dataSource) {
        try (Connection connection = dataSource.getConnection()) {
            return new Database(dataSource, connection);
        } catch (SQLException failure) {
            throw new IllegalStateException("Nebis could not inspect the database of a @Transactional method: "
                    + failure.getMessage() + ". Make the database available, or set `mode: execute`.", failure);
        }
    }

    /** Returns an empty text if the URL does not show it. */
    String location() {
        return location;
    }

    /** Returns why its transactions cannot write a record, or null. */
    String obstacle() {
        if (!isMysql() && !isPostgres() && !product.equals("H2")) {
            return "its transaction is on " + product + " and not on MySQL, MariaDB, PostgreSQL, TiDB or H2";
        }
        return enabledVariables.contains(GALERA) ? "Nebis does not support that on Galera" : null;
    }

    /** Above READ COMMITTED, PostgreSQL and H2 let a transaction update only rows unchanged since it began. */
    boolean updatesFromSnapshot(int isolation) {
        int effective = isolation == TransactionDefinition.ISOLATION_DEFAULT ? defaultIsolation : isolation;
        return !isMysql() && effective > Connection.TRANSACTION_READ_COMMITTED;
    }

    boolean isInTransaction() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.hasResource(dataSource);
    }

    /** Fails unless the application's own user may update the record table. */
    void checkTable(String operation, String table) {
        String quote = isPostgres() ? "\"" : "`";
        try (Connection connection = dataSource.getConnection();
                java.sql.Statement probe = connection.createStatement()) {
            probe.executeUpdate("UPDATE " + quote + table + quote + " SET version = version WHERE 1 = 0");
        } catch (SQLException failure) {
            throw new IllegalStateException("operation '" + operation + "' commits its record in its own transaction, "
                    + "but its DataSource cannot update the table " + table + ": " + failure.getMessage()
                    + ". Store the records in that database and grant SELECT and UPDATE on the table, "
                    + "or set `mode: execute` for this operation.", failure);
        }
    }

    /** Runs the statement in the current transaction. Returns false if another attempt owns the record. */
    boolean finish(Statement statement) {
        // With that variable, MariaDB refuses to update a row whose lease was renewed after the transaction began.
        String prefix = enabledVariables.contains(SNAPSHOTS) ? "SET STATEMENT " + SNAPSHOTS + " = OFF FOR " : "";
        Connection connection = DataSourceUtils.getConnection(dataSource);
        try (PreparedStatement update = connection.prepareStatement(prefix + statement.text())) {
            DataSourceUtils.applyTransactionTimeout(update, dataSource);
            int position = 0;
            for (Object parameter : statement.parameters()) {
                if (parameter == null) {
                    update.setNull(++position, Types.NULL);
                } else {
                    update.setObject(++position, parameter);
                }
            }
            return update.executeUpdate() > 0;
        } catch (SQLException failure) {
            String task = "Finishing the idempotency record";
            RuntimeException translated = new SQLExceptionSubclassTranslator().translate(task, null, failure);
            throw translated != null ? translated : new UncategorizedSQLException(task, null, failure);
        } finally {
            DataSourceUtils.releaseConnection(connection, dataSource);
        }
    }

    private boolean isPostgres() {
        return product.equals("PostgreSQL");
    }

    private boolean isMysql() {
        return product.equals("MySQL") || product.equals("MariaDB");
    }
}
