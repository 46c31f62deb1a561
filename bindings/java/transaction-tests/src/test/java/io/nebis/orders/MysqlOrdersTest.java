// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

class MysqlOrdersTest extends InnodbOrderCases {
    MysqlOrdersTest() {
        super(Shop.url("MYSQL"), true, "native");
    }
}
