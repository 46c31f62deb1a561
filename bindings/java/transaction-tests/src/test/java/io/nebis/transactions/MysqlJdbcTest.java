// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class MysqlJdbcTest extends JdbcCases {
    MysqlJdbcTest() {
        super(Application.Server.MYSQL);
    }
}
