// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Retries that cross an upgrade from release 0.2.0. */
class UpgradeTest {
    @Test
    void noRetryRunsAgainOrIsAMismatch() {
        OldRecords records = new OldRecords("records-0.2.0.sql");
        try (App app = records.start(List.of(UpgradedApplication.class))) {
            assertThat(UpgradedApplication.sendAll(app)).containsExactly("200 {\"number\":1,\"amount\":9.90}",
                    "200 {\"number\":2,\"amount\":9.90}", "200 {\"number\":3,\"amount\":null}",
                    "201 {\"number\":4,\"amount\":9.90}", "200 5");
            assertProblem("mismatch", app.post("/bare", "{'id':'other'}", "Idempotency-Key", "k"));
            assertThat(UpgradedApplication.RUNS).hasValue(0);

            String order = "{'id':'A-1','amount':9.90}";
            records.assertLeavesOldKeyFree(() -> assertReplays(app.post("/bare", order), app.post("/bare", order)));
            assertThat(UpgradedApplication.RUNS).hasValue(1);
        }
    }
}
