// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.sql.SQLException;
import java.sql.SQLTimeoutException;

/**
 * How a statement of {@link NativeCall#claim} ended.
 *
 * @param generatedId the inserted row's AUTO_INCREMENT column {@code id}, or 0
 * @param failure null if the statement succeeded
 */
public record ClaimResult(long changedRows, long generatedId, SQLException failure) {
    byte[] pack(boolean canRestart) {
        return new Packer(64).number(changedRows).number(generatedId).name(failure == null ? "" : sqlState())
                .number(failure == null ? 0 : failure.getErrorCode()).number(canRestart ? 1 : 0).array();
    }

    private String sqlState() {
        if (failure instanceof SQLTimeoutException) {
            return "HYT00";
        }
        String state = failure.getSQLState();
        return state == null || state.isEmpty() ? "HY000" : state;
    }
}
