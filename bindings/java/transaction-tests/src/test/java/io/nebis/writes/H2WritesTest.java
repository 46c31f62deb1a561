// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** It is public for H2, which calls {@link #pay}. */
public class H2WritesTest extends WriteCases {
    H2WritesTest() {
        super("h2.sql", "jdbc:h2:mem:writes", "admin");
    }

    public static int pay(Connection connection, int amount) throws SQLException {
        try (Statement insert = connection.createStatement()) {
            return amount > 0 ? insert.executeUpdate("insert into ledger values (1)") : 0;
        }
    }
}
