// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class MysqlInsideTest extends InnodbInsideCases {
    MysqlInsideTest() {
        super(Application.Server.MYSQL);
    }
}
