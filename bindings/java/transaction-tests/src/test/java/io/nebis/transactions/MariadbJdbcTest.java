// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class MariadbJdbcTest extends JdbcCases {
    MariadbJdbcTest() {
        super(Application.Server.MARIADB);
    }
}
