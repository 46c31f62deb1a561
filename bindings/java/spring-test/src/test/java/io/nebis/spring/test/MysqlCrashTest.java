// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.shop.Services;
import io.nebis.shop.Shop;
import io.nebis.spring.test.CrashReport.Verdict;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** With Druid, whose connections are classes. */
@SpringBootTest(classes = Shop.class, properties = {"spring.datasource.url=jdbc:mysql://${NEBIS_TEST_MYSQL}/app",
    "spring.datasource.username=app", "spring.datasource.password=app-secret",
    "spring.datasource.type=com.alibaba.druid.pool.DruidDataSource"})
class MysqlCrashTest extends EffectMarkCases {
    @PersistenceContext EntityManager entities;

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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void refillingGeneratedIdsIsNoEffect(boolean isAtomic) {
        jdbc.execute("CREATE TABLE IF NOT EXISTS crash_ids (next_val BIGINT)");
        jdbc.update("INSERT INTO crash_ids SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM crash_ids)");
        Supplier<Long> nextId = () -> jdbc.queryForObject("SELECT next_val FROM crash_ids", Long.class);
        long before = nextId.get();
        assertThat(answers(isAtomic ? services::run : services::runWithoutTransaction, () -> orders.run(() -> {
            entities.persist(new Shop.Numbered());
            throw new CannotAcquireLockException("stock");
        }))).containsExactly("CannotAcquireLockException", "ran");
        assertThat(nextId.get()).isGreaterThan(before);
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
