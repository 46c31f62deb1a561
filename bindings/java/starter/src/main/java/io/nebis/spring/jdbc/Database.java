// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.ClaimResult;
import io.nebis.engine.Mark;
import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeRules;
import io.nebis.engine.Statement;
import io.nebis.spring.connection.Pools;
import io.nebis.spring.support.Restoring;
import io.nebis.spring.support.Wrappers;
import io.nebis.spring.watch.effects.LastingWrites;
import io.nebis.spring.watch.effects.WriteMark;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** One of the application's databases, and how to finish or mark a record in its transactions. */
final class Database implements WriteMark.RecordDatabase {
    private static final String GALERA = "wsrep_on";
    private static final String SNAPSHOTS = "innodb_snapshot_isolation";
    private static final String TIMEOUT_ROLLS_BACK = "innodb_rollback_on_timeout";
    private static final String LOCK_WAIT = "innodb_lock_wait_timeout";
    /** A missing table or right, and a read-only transaction. A filter's refusal has no state. */
    private static final String HARMLESS_ERRORS = "42...|90096|25006";
    private static final String REQUIRED = "trace_id, biz_type, status, version, owner, attempts, request_hash, "
            + "lease_expire_time, expire_time, create_time, update_time";

    /** That of the transaction manager. */
    private final DataSource dataSource;
    /** The same or, behind a routing data source, the pool of this database. */
    private final DataSource pool;
    private final String identity;
    private final String product;
    private final String location;
    private final int defaultIsolation;
    private final Set<String> enabledVariables = new HashSet<>();
    private final boolean mariadb;
    private final boolean tidb;
    /** Null except on PostgreSQL. */
    private final SavepointUpdates savepointUpdates;
    /** Whether all tables with {@code claim: inside} have the AUTO_INCREMENT column {@code id}. */
    private volatile boolean generatesIds;
    /** On PostgreSQL, the pool's latest user and the one before it. */
    private volatile List<String> users;

    private Database(DataSource dataSource, DataSource pool, Connection connection) throws SQLException {
        DatabaseMetaData about = connection.getMetaData();
        this.dataSource = dataSource;
        this.pool = pool;
        product = about.getDatabaseProductName();
        identity = identityOf(connection);
        users = isPostgres() ? List.of(about.getUserName()) : List.of();
        mariadb = about.getDatabaseProductVersion().contains("MariaDB");
        tidb = about.getDatabaseProductVersion().contains("TiDB");
        generatesIds = mariadb;
        savepointUpdates = isPostgres() ? new SavepointUpdates(about) : null;
        defaultIsolation = connection.getTransactionIsolation();
        // MySQL's driver adds the client's host to the user name.
        location = isMysql() || isPostgres() ? NativeRules.location(about.getURL(), connection.getCatalog(),
                isMysql() ? about.getUserName().replaceFirst("@[^@]*$", "") : about.getUserName()) : "";
        if (isMysql()) {
            try (java.sql.Statement show = connection.createStatement(); ResultSet rows = show.executeQuery(
                    "SHOW VARIABLES WHERE Variable_name IN ('" + GALERA + "', '" + SNAPSHOTS + "', '"
                            + TIMEOUT_ROLLS_BACK + "') AND Value = 'ON'")) {
                while (rows.next()) {
                    enabledVariables.add(rows.getString(1));
                }
            }
        }
    }

    static Database inspect(DataSource dataSource, DataSource pool) {
        try (Connection connection = pool.getConnection()) {
            Database database = new Database(dataSource, pool, connection);
            LastingWrites.learn(connection);
            return database;
        } catch (SQLException failure) {
            throw new IllegalStateException("Nebis could not inspect the database of a @Transactional method: "
                    + failure.getMessage() + ". Make the database available, or set `mode: execute`.", failure);
        }
    }

    /** A pooler of PostgreSQL handles the login itself, and invents the process id that it reports there. */
    boolean mayBeBehindPooler() throws SQLException {
        if (!isPostgres()) {
            return false;
        }
        try (Connection connection = pool.getConnection(); java.sql.Statement query = connection.createStatement();
                ResultSet actual = query.executeQuery("SELECT pg_backend_pid()")) {
            Class<?> type = ClassUtils.resolveClassName("org.postgresql.PGConnection", null);
            Object reported = Wrappers.property(connection.unwrap(type), "getBackendPID");
            return !actual.next() || !Integer.valueOf(actual.getInt(1)).equals(reported);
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

    /** Returns whether the connection that the current transaction really has leads to this database. */
    boolean isInCurrentTransaction() {
        Connection connection = DataSourceUtils.getConnection(dataSource);
        try {
            return identity.equals(identityOf(connection)) && (!isPostgres() || isOwnUser(connection));
        } catch (SQLException failure) {
            throw new UncategorizedSQLException("Identifying the database of the transaction", null, failure);
        } finally {
            DataSourceUtils.releaseConnection(connection, dataSource);
        }
    }

    /** Drivers know these without a query. */
    private static String identityOf(Connection connection) throws SQLException {
        return connection.getMetaData().getURL() + "\n" + connection.getCatalog();
    }

    /** On PostgreSQL, the user also selects the schema. After a rotation, the pool has connections of two users. */
    private boolean isOwnUser(Connection connection) throws SQLException {
        String user = connection.getMetaData().getUserName();
        List<String> known = users;
        if (known.contains(user)) {
            return true;
        }
        boolean rotated = user.equals(Pools.user(pool));
        if (rotated) {
            users = List.of(user, known.get(0));
        }
        return rotated;
    }

    /** Fails unless the application's own user may update the record table. */
    void checkTable(String operation, String table) {
        try (Connection connection = pool.getConnection();
                java.sql.Statement probe = connection.createStatement()) {
            probe.executeUpdate("UPDATE " + quoted(table) + " SET version = version WHERE 1 = 0");
        } catch (SQLException failure) {
            throw new IllegalStateException("operation '" + operation + "' commits its record in its own transaction, "
                    + "but its DataSource cannot update the table " + table + ": " + failure.getMessage()
                    + ". Store the records in that database and grant SELECT and UPDATE on the table, "
                    + "or set `mode: execute` for this operation.", failure);
        }
    }

    /** Returns the engine's name for the SQL of claims. */
    String dialect() {
        if (!isMysql()) {
            return isPostgres() ? "postgres" : "h2";
        }
        if (tidb) {
            return "tidb";
        }
        // Druid and Seata parse each statement, and do not know MariaDB's own syntax.
        boolean parsed = Stream.of(dataSource, pool).flatMap(Pools::layers).flatMap(Wrappers::types)
                .map(Class::getName).anyMatch(name -> name.contains(".druid.") || name.contains(".seata."));
        return mariadb && !parsed && !enabledVariables.contains(TIMEOUT_ROLLS_BACK) ? "mariadb" : "mysql";
    }

    /** Fails unless the application's own user may insert into the record table. */
    void checkClaims(String operation, String table) {
        String noRows = " FROM " + quoted(table) + " WHERE trace_id IS NULL";
        try (Connection connection = pool.getConnection();
                java.sql.Statement probe = connection.createStatement()) {
            probe.executeUpdate("INSERT INTO " + quoted(table) + " (" + REQUIRED + ") SELECT " + REQUIRED + noRows);
            ResultSetMetaData columns = probe.executeQuery("SELECT *" + noRows).getMetaData();
            generatesIds = generatesIds && "id".equals(columns.getColumnName(1)) && columns.isAutoIncrement(1);
        } catch (SQLException failure) {
            throw new IllegalStateException("operation '" + operation + "' has `claim: inside`, but its DataSource "
                    + "cannot insert into the table " + table + ": " + failure.getMessage()
                    + ". Grant INSERT on the table, or set `claim: before` for this operation.", failure);
        }
    }

    /** Runs a statement that claims a key in the current transaction. */
    ClaimResult claim(Statement statement) {
        boolean wantsId = generatesIds;
        Connection connection = DataSourceUtils.getConnection(dataSource);
        try (PreparedStatement write = connection.prepareStatement(statement.text(),
                wantsId ? PreparedStatement.RETURN_GENERATED_KEYS : PreparedStatement.NO_GENERATED_KEYS)) {
            bind(write, statement);
            int changed = statement.timeoutSeconds() == 0 ? write.executeUpdate()
                    : updateWithLockWait(connection, write, statement.timeoutSeconds());
            ResultSet keys = wantsId ? write.getGeneratedKeys() : null;
            return new ClaimResult(changed, keys != null && keys.next() ? keys.getLong(1) : 0, null);
        } catch (SQLException failure) {
            return new ClaimResult(0, 0, failure);
        } finally {
            DataSourceUtils.releaseConnection(connection, dataSource);
        }
    }

    /**
     * For a query time-out, a driver would send KILL QUERY, which after a failover hits another client. The session's
     * value is not saved in a user variable, because ProxySQL would then tie the session to one group of servers.
     */
    private static int updateWithLockWait(Connection connection, PreparedStatement write, int seconds)
            throws SQLException {
        try (java.sql.Statement session = connection.createStatement()) {
            ResultSet own = session.executeQuery("SELECT @@" + LOCK_WAIT);
            long ownSeconds = own.next() ? own.getLong(1) : 0;
            if (ownSeconds <= seconds) {
                return write.executeUpdate();
            }
            session.executeUpdate("SET SESSION " + LOCK_WAIT + " = " + seconds);
            try (Restoring _ = () -> session.executeUpdate("SET SESSION " + LOCK_WAIT + " = " + ownSeconds)) {
                return write.executeUpdate();
            }
        }
    }

    /** Runs the statement in the current transaction. Returns false if another attempt owns the record. */
    boolean finish(Statement statement) {
        Connection connection = DataSourceUtils.getConnection(dataSource);
        try (PreparedStatement update = connection.prepareStatement(withoutSnapshot(statement))) {
            DataSourceUtils.applyTransactionTimeout(update, dataSource);
            bind(update, statement);
            return update.executeUpdate() > 0;
        } catch (SQLException failure) {
            String task = "Finishing the idempotency record";
            RuntimeException translated = new SQLExceptionSubclassTranslator().translate(task, null, failure);
            throw translated != null ? translated : new UncategorizedSQLException(task, null, failure);
        } finally {
            DataSourceUtils.releaseConnection(connection, dataSource);
        }
    }

    /** Rolls the current transaction back, and commits only the statement. */
    boolean finishAfterRollback(Statement statement) {
        Connection connection = DataSourceUtils.getConnection(dataSource);
        try {
            connection.rollback();
            boolean changed = finish(statement);
            connection.commit();
            return changed;
        } catch (SQLException failure) {
            throw new UncategorizedSQLException("Releasing the idempotency record", null, failure);
        } finally {
            DataSourceUtils.releaseConnection(connection, dataSource);
        }
    }

    /** The session may have another schema, role or isolation level, so an error must leave its transaction usable. */
    @Override
    public boolean mark(NativeCall call, Mark mark, Connection connection, int isolation) throws SQLException {
        boolean isHere = identity.equals(identityOf(connection)) && (!isPostgres() || isOwnUser(connection));
        // The dialects of MySQL's family have the same statement.
        Statement statement = !isHere || updatesFromSnapshot(isolation) ? null
                : call.markStatement(isMysql() ? "mysql" : dialect(), mark);
        if (statement == null) {
            return false;
        }
        if (savepointUpdates != null) {
            return savepointUpdates.run(connection, statement);
        }
        try (PreparedStatement update = connection.prepareStatement(withoutSnapshot(statement))) {
            bind(update, statement);
            return update.executeUpdate() > 0;
        } catch (SQLException failure) {
            if (failure.getSQLState() != null && !failure.getSQLState().matches(HARMLESS_ERRORS)) {
                throw failure;
            }
            return false;
        }
    }

    /** With that variable, MariaDB refuses to update a row whose lease was renewed after the transaction began. */
    private String withoutSnapshot(Statement statement) {
        return (enabledVariables.contains(SNAPSHOTS) ? "SET STATEMENT " + SNAPSHOTS + " = OFF FOR " : "")
                + statement.text();
    }

    static void bind(PreparedStatement prepared, Statement statement) throws SQLException {
        int position = 0;
        for (Object parameter : statement.parameters()) {
            position++;
            // Drivers search their converters for each setObject.
            if (parameter instanceof Long number) {
                prepared.setLong(position, number);
            } else if (parameter instanceof byte[] bytes) {
                prepared.setBytes(position, bytes);
            } else if (parameter instanceof String text) {
                prepared.setString(position, text);
            } else {
                prepared.setNull(position, Types.NULL);
            }
        }
    }

    private String quoted(String table) {
        String quote = isPostgres() ? "\"" : "`";
        return quote + table + quote;
    }

    private boolean isPostgres() {
        return product.equals("PostgreSQL");
    }

    boolean isMysql() {
        return product.equals("MySQL") || product.equals("MariaDB");
    }
}
