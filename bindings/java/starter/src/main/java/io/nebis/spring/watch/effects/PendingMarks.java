// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** Sets the {@link WriteMark}s that one connection's statements need. It serves one thread at a time. */
final class PendingMarks {
    private final Connection connection;
    /** The attempts that may have written in the open transaction. */
    private final Map<Effects, Effects.Write> writers = new IdentityHashMap<>(1);
    private final List<WriteMark> committing = new ArrayList<>(0);
    private int isolation = -1;
    private boolean isReadOnly;

    PendingMarks(Connection connection) {
        this.connection = connection;
    }

    /** Is called before any method of the connection but a commit or a rollback. */
    void beforeCall(String method, Object[] arguments) throws SQLException {
        if ("setReadOnly".equals(method)) {
            isReadOnly = (Boolean) arguments[0];
        } else if ("setTransactionIsolation".equals(method)) {
            commitFirst(); // H2 commits here
            isolation = (Integer) arguments[0];
        } else if ("close".equals(method) && !writers.isEmpty()) {
            beforeClose();
        }
    }

    void beforeStatement(Effects effects, SqlStatement sql, SqlDialect dialect, boolean autoCommit)
            throws SQLException {
        if (!effects.needsMark()) {
            return;
        }
        boolean isDoubtful = sql.mayWriteUncounted(effects.readOnlyFunctions());
        if (sql.kind() != SqlStatement.Kind.CHANGE && !isDoubtful && !sql.commits()
                || !autoCommit && !sql.commits() && serverRefusesWrites()) {
            return;
        }
        writers.computeIfAbsent(effects, writer -> writer.wrote(false)).marks().forEach(WriteMark::beforeWrite);
        try {
            // An open transaction must not wait for a second connection, which a full pooler would never give it.
            if (autoCommit || sql.commits() || isDoubtful && !sql.staysInTransaction(dialect)) {
                commitFirst();
            }
        } finally {
            if (autoCommit) {
                writers.clear();
            }
        }
    }

    /** If it throws, the transaction must be rolled back. */
    void beforeCommit(OpenWrites open) throws SQLException {
        for (WriteMark mark : needed()) {
            if (mark.beginCommit(connection, isolation, open.hasWriteFor(mark))) {
                committing.add(mark);
            }
        }
    }

    /** {@link Writes#NONE} stands for a rollback. */
    void transactionEnded(Writes ending) {
        committing.forEach(mark -> mark.commitEnded(ending));
        committing.clear();
        writers.clear();
    }

    /** Some drivers commit on close, and JTA commits afterwards. */
    private void beforeClose() throws SQLException {
        try {
            commitFirst();
        } catch (SQLException refused) {
            try (connection) {
                connection.rollback();
            }
            throw refused;
        } finally {
            writers.clear();
        }
    }

    private void commitFirst() throws SQLException {
        for (WriteMark mark : needed()) {
            mark.commit();
        }
    }

    private List<WriteMark> needed() {
        return writers.isEmpty() ? List.of() : writers.values().stream().flatMap(Effects.Write::marks).toList();
    }

    /** For the drivers of H2 and MariaDB, and with two options of the others, read-only is only a hint. */
    private boolean serverRefusesWrites() throws SQLException {
        if (!isReadOnly) {
            return false;
        }
        DatabaseMetaData about = connection.getMetaData();
        return about.getDriverName().matches("(PostgreSQL|MySQL) .*")
                && !about.getURL().matches("(?i).*(readOnlyMode=ignore|readOnlyPropagatesToServer=false).*");
    }
}
