// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

class H2InsideTest extends InsideCases {
    H2InsideTest() {
        super("jdbc:h2:mem:inside", false, "auto", "auto", "auto");
    }

    @Override
    void killConnection() {
        jdbc.queryForList("SELECT ABORT_SESSION(?)", joined.queryForObject("SELECT SESSION_ID()", int.class));
    }
}
