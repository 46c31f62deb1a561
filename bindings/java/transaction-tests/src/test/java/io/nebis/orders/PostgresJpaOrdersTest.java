// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

class PostgresJpaOrdersTest extends OrderCases {
    PostgresJpaOrdersTest() {
        super(Shop.url("POSTGRES"), true, "application");
    }
}
