// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

/** What the driver has reported about the rows that a statement changed. */
public enum ChangedRows {
    NONE, SOME, UNKNOWN;

    /** A negative count, such as {@code SUCCESS_NO_INFO}, says nothing. */
    public static ChangedRows of(long count) {
        return count > 0 ? SOME : count == 0 ? NONE : UNKNOWN;
    }

    /** Returns the sum of two runs. */
    public ChangedRows plus(ChangedRows other) {
        return this == SOME || other == NONE ? this : other;
    }

    /** Returns what is in doubt after the statement has succeeded, or null if it has certainly written. */
    public SqlStatement doubtAfter(SqlStatement statement) {
        if (statement.kind() != SqlStatement.Kind.CHANGE || this == NONE) {
            return statement.kind() == SqlStatement.Kind.DEFINITION ? null : statement;
        }
        // Drivers that merge a batch of INSERTs give no counts.
        return this == SOME || statement.alwaysChangesRows() ? null : statement.uncounted();
    }
}
