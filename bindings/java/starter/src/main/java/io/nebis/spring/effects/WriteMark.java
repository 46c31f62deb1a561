// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.NativeCall;
import io.nebis.jni.NativeException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;

/**
 * The mark on one attempt's record. No write of the attempt becomes durable without it, so a record that has none may
 * run again after a crash. It matters only then: a live attempt knows what it has written.
 */
public final class WriteMark {
    /** The application's way to the database of the records. */
    public interface RecordDatabase {
        /**
         * Adds the call's mark to the connection's transaction. Returns false if it could not, and the transaction is
         * unharmed. {@code isolation} is that of JDBC, or -1 for the pool's own.
         */
        boolean mark(NativeCall call, Connection connection, int isolation) throws SQLException;
    }

    private final NativeCall call;
    private final RecordDatabase records;
    /** It is durable, or in a transaction that is committing. A data source may wrap another that is watched too. */
    private volatile boolean isSet;

    /** Creates the mark of a call. It is not set. */
    public WriteMark(NativeCall call, RecordDatabase records) {
        this.call = call;
        this.records = records;
    }

    boolean isNeeded() {
        return !isSet && !call.closed().isDone();
    }

    /** Commits it on Nebis's own connection. */
    void commit() throws SQLException {
        if (!isNeeded()) {
            return;
        }
        try {
            call.markWrite();
            isSet = true;
        } catch (NativeException refused) {
            throw new SQLTransactionRollbackException("Nebis has stopped a write of an @Idempotent method, because "
                    + refused.getMessage() + ". Retry with the same key.", "40000");
        }
    }

    /** Sets it just before a commit. Returns true if it is durable only with that commit. */
    boolean setBeforeCommit(Connection connection, int isolation) throws SQLException {
        if (isNeeded() && GlobalWrites.allowMarks()
                && JdbcInquiries.unwatched(() -> records.mark(call, connection, isolation))) {
            isSet = true;
            return true;
        }
        commit();
        return false;
    }

    /** The transaction that had it may not have committed. */
    void reset() {
        isSet = false;
    }
}
