// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

class MariadbOrdersTest extends InnodbOrderCases {
    MariadbOrdersTest() {
        super(Shop.url("MARIADB"), false, "application");
    }
}
