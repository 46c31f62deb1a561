// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class MariadbJpaTest extends JpaCases {
    MariadbJpaTest() {
        super(Application.Server.MARIADB);
    }
}
