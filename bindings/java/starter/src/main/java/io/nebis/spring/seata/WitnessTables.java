// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.spring.NotExecutedException;
import io.nebis.spring.support.Restoring;
import io.nebis.spring.watch.effects.GlobalWrites;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.seata.common.ConfigurationKeys;
import org.apache.seata.config.ConfigurationFactory;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.model.BranchType;
import org.apache.seata.rm.DefaultResourceManager;
import org.apache.seata.rm.datasource.ConnectionProxy;
import org.apache.seata.rm.datasource.DataSourceProxy;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.DigestUtils;

/** The tables {@code nebis_witness} and {@code undo_log} in the databases that Seata's AT mode manages in this JVM. */
final class WitnessTables {
    private static final int REPLY_TIMEOUT_MILLIS = 4000;
    private static final String CREATE = "CREATE TABLE nebis_witness (xid VARCHAR(128) PRIMARY KEY)";
    private static final String INSERT = "INSERT INTO nebis_witness (xid) VALUES (?)";

    /** By database. */
    private final Map<String, Boolean> hasTable = new ConcurrentHashMap<>();

    /** Returns a database that has the witness table. */
    String choose() {
        SortedMap<String, DataSourceProxy> databases = databases();
        if (databases.isEmpty()) {
            throw new NotExecutedException("No DataSource is proxied for Seata's AT mode, so Nebis cannot store a "
                    + "witness. Add a DataSource with seata.data-source-proxy-mode: AT. Or set mode = \"execute\", "
                    + "with which a crash leaves the record UNKNOWN.");
        }
        try {
            for (var database : databases.entrySet()) {
                if (hasTable(database.getKey(), database.getValue())) {
                    return database.getKey();
                }
            }
        } catch (SQLException e) {
            throw new NotExecutedException("The table nebis_witness cannot be read. Check the database, and grant "
                    + "SELECT, INSERT and DELETE on the table.", e);
        }
        hasTable.clear();
        throw new NotExecutedException("Nebis needs the table nebis_witness to learn how a global transaction ended. "
                + "Create it beside Seata's undo_log: " + CREATE);
    }

    /** Prefers the database of this thread's local transaction, so that the witness needs no second connection. */
    String chooseForCaller() {
        String fallback = choose();
        try {
            for (var database : databases().entrySet()) {
                if (callersConnection(database.getValue()) != null
                        && hasTable(database.getKey(), database.getValue())) {
                    return database.getKey();
                }
            }
        } catch (SQLException e) {
            hasTable.clear();
        }
        return fallback;
    }

    /** Inserts a row as a branch of this thread's global transaction. */
    void insert(Witness witness, String key) throws SQLException {
        DataSourceProxy database = database(witness.database());
        Connection callers = witness.isJoined() ? callersConnection(database) : null;
        try (Connection own = callers == null ? new ConnectionProxy(database, plainConnection(database)) : null) {
            update(callers == null ? own : callers, callers == null, INSERT, List.of(key));
        }
    }

    /** Inserts the row of {@link Witness#holdKey}, outside any global transaction, unless it exists. */
    void hold(Witness witness) throws SQLException {
        if (contains(witness, witness.holdKey())) {
            return;
        }
        try (Connection connection = plainConnection(database(witness.database())); var _ = limitWait(connection)) {
            update(connection, true, INSERT, List.of(witness.holdKey()));
        }
    }

    boolean contains(Witness witness, String key) throws SQLException {
        return exists(database(witness.database()), "SELECT 1 FROM nebis_witness WHERE xid = ?", key);
    }

    /** True while a branch has been neither undone nor confirmed. Rows with status 1 only block late branches. */
    boolean hasUndoLog(String xid) throws SQLException {
        String table = ConfigurationFactory.getInstance()
                .getConfig(ConfigurationKeys.TRANSACTION_UNDO_LOG_TABLE, "undo_log");
        for (DataSourceProxy database : databases().values()) {
            if (exists(database, "SELECT 1 FROM " + table + " WHERE xid = ? AND log_status = 0", xid)) {
                return true;
            }
        }
        return false;
    }

    void delete(String database, List<String> keys) throws SQLException {
        try (Connection connection = plainConnection(database(database)); var _ = limitWait(connection)) {
            String marks = String.join(",", Collections.nCopies(keys.size(), "?"));
            update(connection, true, "DELETE FROM nebis_witness WHERE xid IN (" + marks + ")", keys);
        }
    }

    private boolean hasTable(String name, DataSourceProxy database) throws SQLException {
        Boolean known = hasTable.get(name);
        if (known == null) {
            try {
                exists(database, "SELECT 1 FROM nebis_witness WHERE xid = ?", "");
                known = true;
            } catch (SQLException e) {
                if (!"42S02".equals(e.getSQLState()) && !"42P01".equals(e.getSQLState())) {
                    throw e;
                }
                known = false;
            }
            hasTable.put(name, known);
        }
        return known;
    }

    private static void update(Connection connection, boolean commit, String sql, List<String> values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.size(); i++) {
                statement.setString(i + 1, values.get(i));
            }
            statement.executeUpdate();
        }
        if (commit && !connection.getAutoCommit()) {
            connection.commit();
        }
    }

    private static boolean exists(DataSourceProxy database, String sql, String value) throws SQLException {
        try (Connection connection = plainConnection(database); var _ = limitWait(connection);
                PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, value);
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next();
            } finally {
                if (!connection.getAutoCommit()) {
                    connection.rollback();
                }
            }
        }
    }

    /** A query time-out would send KILL QUERY, or cancel a commit that waits for a standby. This closes the socket. */
    private static Restoring limitWait(Connection connection) throws SQLException {
        int own = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, REPLY_TIMEOUT_MILLIS);
        return () -> connection.setNetworkTimeout(Runnable::run, own);
    }

    /** The application's own proxy may wrap a bean that Seata proxies as well, as long as the thread has an XID. */
    private static Connection plainConnection(DataSourceProxy database) throws SQLException {
        String xid = RootContext.unbind();
        try {
            return database.getPlainConnection();
        } finally {
            if (xid != null) {
                RootContext.bind(xid);
            }
        }
    }

    /** Returns the connection of this thread's writable Spring transaction on that database, or null. */
    private static Connection callersConnection(DataSourceProxy database) {
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            return null;
        }
        for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null
                    && GlobalWrites.unwatched(holder.getConnection()) instanceof ConnectionProxy proxy
                    && proxy.getDataSourceProxy().getResourceId().equals(database.getResourceId())) {
                return proxy;
            }
        }
        return null;
    }

    private static DataSourceProxy database(String name) throws SQLException {
        DataSourceProxy database = databases().get(name);
        if (database == null) {
            throw new SQLException("the witness is in a database that this instance does not have");
        }
        return database;
    }

    private static SortedMap<String, DataSourceProxy> databases() {
        SortedMap<String, DataSourceProxy> found = new TreeMap<>();
        DefaultResourceManager.get().getResourceManager(BranchType.AT).getManagedResources().forEach((id, resource) -> {
            if (resource instanceof DataSourceProxy proxy) {
                found.put(DigestUtils.md5DigestAsHex(id.getBytes(StandardCharsets.UTF_8)).substring(0, 12), proxy);
            }
        });
        return found;
    }
}
