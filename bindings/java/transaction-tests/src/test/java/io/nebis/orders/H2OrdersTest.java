// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

class H2OrdersTest extends OrderCases {
    H2OrdersTest() {
        super(Shop.H2, true, "auto");
    }
}
