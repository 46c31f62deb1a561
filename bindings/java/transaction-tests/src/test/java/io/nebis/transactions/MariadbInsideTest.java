// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class MariadbInsideTest extends InnodbInsideCases {
    MariadbInsideTest() {
        super(Application.Server.MARIADB);
    }
}
