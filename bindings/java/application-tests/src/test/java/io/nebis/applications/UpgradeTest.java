// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Retries that cross an upgrade from release 0.2.0, and the switch to the new defaults. */
class UpgradeTest {
    private static final List<Class<?>> BEANS = List.of(UpgradedApplication.class);

    @Test
    void noRetryRunsAgainOrIsAMismatch() {
        DataSource database = new DriverManagerDataSource(App.POSTGRES, "app", "app-secret");
        App.start(List.of()).close();
        new ResourceDatabasePopulator(new ClassPathResource("records-0.2.0.sql")).execute(database);
        new JdbcTemplate(database).update("UPDATE idempotent_record SET expire_time = ? WHERE biz_type LIKE 'up%'",
                System.currentTimeMillis() + Duration.ofDays(1).toMillis());

        try (App old = App.start(BEANS); App current = App.start(BEANS, App.NEW_DEFAULTS, App.EXTERNAL)) {
            for (App app : List.of(old, current)) {
                assertThat(UpgradedApplication.sendAll(app)).containsExactly("200 {\"number\":1,\"amount\":9.90}",
                        "200 {\"number\":2,\"amount\":9.90}", "200 {\"number\":3,\"amount\":null}",
                        "201 {\"number\":4,\"amount\":9.90}", "200 5");
                assertProblem("mismatch", app.post("/bare", "{'id':'other'}", "Idempotency-Key", "k"));
            }
            assertThat(UpgradedApplication.RUNS).hasValue(0);

            assertReplays(old.post("/bare", "{'id':'B-1'}"), current.post("/bare", "{'id':'B-1'}"));
            for (String[] headers : List.of(new String[0], new String[] {"Idempotency-Key", "new"})) {
                assertThat(current.post("/bare", "{'id':'B-2'}", headers).statusCode()).isEqualTo(200);
                assertThat(old.post("/bare", "{'id':'B-2'}", headers).statusCode()).isEqualTo(503);
            }
            assertThat(UpgradedApplication.RUNS).hasValue(3);
        }
    }
}
