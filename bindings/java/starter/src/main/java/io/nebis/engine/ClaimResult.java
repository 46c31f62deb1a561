// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;

/**
 * How a statement of {@link NativeCall#claim} ended.
 *
 * @param generatedId the inserted row's AUTO_INCREMENT column {@code id}, or 0
 * @param failure null if the statement succeeded
 */
public record ClaimResult(long changedRows, long generatedId, SQLException failure) {
    Memory.Content content(boolean canRestart) {
        return memory -> memory.struct(Layout.CLAIM_RESULT).set("changed_rows", changedRows)
                .set("generated_id", generatedId).set("sqlstate", failure == null ? null : sqlState())
                .set("vendor_code", failure == null ? 0 : failure.getErrorCode()).set("can_restart", canRestart);
    }

    private String sqlState() {
        if (failure instanceof SQLTimeoutException) {
            return "HYT00";
        }
        String state = failure.getSQLState();
        return state == null || state.isEmpty() ? "HY000" : state;
    }
}
