// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class PostgresJdbcTest extends JdbcCases {
    PostgresJdbcTest() {
        super(Application.Server.POSTGRES);
    }
}
