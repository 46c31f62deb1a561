// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class PostgresJpaTest extends JpaCases {
    PostgresJpaTest() {
        super(Application.Server.POSTGRES);
    }
}
