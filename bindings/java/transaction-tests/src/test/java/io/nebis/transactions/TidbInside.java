// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

/** `make test-servers` runs this class by its name. */
class TidbInside extends InsideCases {
    TidbInside() {
        super("jdbc:mysql://" + System.getenv("NEBIS_TEST_TIDB") + "/app", false, "application", "application", "auto");
    }

    @Override
    void killConnection() {
        jdbc.execute("KILL TIDB " + joined.queryForObject("SELECT CONNECTION_ID()", long.class));
    }
}
