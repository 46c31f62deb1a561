// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.transactions.Fixture.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** `make test-servers` runs this class by its name. */
class TidbInside extends InsideCases {
    TidbInside() {
        super("jdbc:mysql://" + System.getenv("NEBIS_TEST_TIDB") + "/app", false, "application", "application", "auto");
    }

    @Override
    void killConnection() {
        jdbc.execute("KILL TIDB " + joined.queryForObject("SELECT CONNECTION_ID()", long.class));
    }

    /** A crashed TiDB server leaves such a lock. The test server stops renewing the locks of a long transaction. */
    @Test
    void anExpiredLockDoesNotBlockTheKey() throws Exception {
        List<String> won = new ArrayList<>();
        Transfers.NEXT_STEP.set(() -> won.add(elsewhere(() -> second.send(key, 1))));
        Throwable failure = catchThrowable(this::send);
        assertThat(won).as("the second instance's receipt; the first failed with %s", failure).containsExactly(send());
        assertStored(1, Status.SUCCESS);
    }
}
