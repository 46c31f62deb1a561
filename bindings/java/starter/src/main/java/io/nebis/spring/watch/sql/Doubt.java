// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import java.util.List;

/** A statement that ran, and of which neither the text nor the count of rows proves a write. */
public final class Doubt {
    /** The connection that ran the statement. */
    public interface Session {
        SqlDialect dialect();

        /** Returns a value that is equal for the connections to one database. */
        Object database();
    }

    private final SqlStatement statement;
    private final Session session;
    private final List<Object> identity;
    /** Null until an {@link Inquiry} has ended. */
    private volatile Boolean remains;

    public Doubt(SqlStatement statement, Session session) {
        this.statement = statement;
        this.session = session;
        identity = List.of(statement.text(), statement.reach(), session.database());
    }

    public SqlStatement statement() {
        return statement;
    }

    public Session session() {
        return session;
    }

    public void settle(boolean mayHaveWritten) {
        remains = mayHaveWritten;
    }

    public boolean isSettled() {
        return remains != null;
    }

    /** Until the server has been asked, the text decides. */
    public boolean remains(ReadOnlyFunctions readOnly) {
        return remains != null ? remains : statement.mayWriteUncounted(readOnly);
    }

    /** Returns a value that is equal for doubts which get the same answer. */
    public List<Object> identity() {
        return identity;
    }
}
