// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class MysqlJpaTest extends JpaCases {
    MysqlJpaTest() {
        super(Application.Server.MYSQL);
    }
}
