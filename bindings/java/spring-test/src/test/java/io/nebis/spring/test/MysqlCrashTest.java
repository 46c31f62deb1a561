// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.shop.Services;
import io.nebis.shop.Shop;
import io.nebis.spring.test.CrashReport.Verdict;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** With Druid, whose connections are classes. */
@SpringBootTest(classes = Shop.class, properties = {"spring.datasource.url=jdbc:mysql://${NEBIS_TEST_MYSQL}/app",
    "spring.datasource.username=app", "spring.datasource.password=app-secret",
    "spring.datasource.type=com.alibaba.druid.pool.DruidDataSource"})
class MysqlCrashTest extends WriteMarkCases {
    @Test
    void onlyAProcedureThatCommitsHoldsTheKeyAfterADeath() {
        String url = "jdbc:mysql://" + System.getenv("NEBIS_TEST_MYSQL") + "/app";
        new JdbcTemplate(new DriverManagerDataSource(url, "admin", "admin-secret")).batchUpdate(
                "CREATE DEFINER = app PROCEDURE commits() COMMIT",
                "CREATE DEFINER = app PROCEDURE joins(id text) INSERT INTO crash_audit VALUES (id)",
                "GRANT EXECUTE ON PROCEDURE commits TO app", "GRANT EXECUTE ON PROCEDURE joins TO app");
        Services.BODY.set(key -> jdbc.update("CALL joins(?)", key));
        counting(crashTest.of(services::run), "audit").forbidOperator().verify();
        Services.BODY.set(key -> {
            jdbc.update("CALL joins(?)", key);
            jdbc.execute("CALL commits()");
        });
        assertThat(scenarios(counting(crashTest.of(services::run), "audit").verify(), Verdict.OPERATOR))
                .contains("die before commit");
    }

    @Test
    void aDeathFreesTheLocksOfItsSession() {
        CrashReport report = running(key -> {
            assertThat(jdbc.queryForObject("SELECT IS_FREE_LOCK(?) AND GET_LOCK(?, 0)", Boolean.class, key, key))
                    .isTrue();
            try {
                services.save(crashTest.call("quote", () -> key));
            } finally {
                jdbc.queryForObject("SELECT RELEASE_LOCK(?)", Integer.class, key);
            }
        }).run();
        assertThat(scenarios(report, Verdict.OK)).contains("die before quote");
    }
}
