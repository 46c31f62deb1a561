// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.sql.SQLException;

/** Restores a setting of a connection at the end of a {@code try}, without hiding an earlier failure. */
public interface Restoring extends AutoCloseable {
    @Override
    void close() throws SQLException;
}
