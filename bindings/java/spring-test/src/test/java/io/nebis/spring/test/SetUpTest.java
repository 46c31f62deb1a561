// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.shop.Mailer;
import io.nebis.spring.Idempotent;
import io.nebis.spring.attempt.CrashHooks;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import io.nebis.spring.core.IdempotentConfiguration;
import io.nebis.spring.jdbc.LocalTransactionConfiguration;
import io.nebis.spring.test.CrashReport.Verdict;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The set-up of the crash test, in an application with a pool of one. */
class SetUpTest {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
                    JdbcTemplateAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
                    TransactionAutoConfiguration.class, NebisEngineAutoConfiguration.class,
                    IdempotentConfiguration.class, LocalTransactionConfiguration.class))
            .withPropertyValues("nebis.idempotent.datasources.primary.create-schema=true",
                    "nebis.idempotent.record-expire-hours=24",
                    "spring.datasource.hikari.maximum-pool-size=1")
            .withBean(Ledger.class);

    static class Ledger {
        @Autowired JdbcTemplate jdbc;

        @Transactional
        @Idempotent(keyExpression = "#key", effects = "database", scope = "public")
        public void book(String key) {
            jdbc.update("INSERT INTO ledger VALUES (1)");
        }
    }

    static class AboveService {
        @Autowired JdbcTemplate jdbc;
        @Autowired TransactionTemplate transactions;

        @Idempotent(keyExpression = "#key", effects = "database", scope = "public")
        public void book(String key) {
            transactions.execute(open -> jdbc.update("INSERT INTO ledger VALUES (1)"));
        }
    }

    @AutoConfigureCrashTest
    static class Plain { }

    @AutoConfigureCrashTest(calls = Mailer.class)
    static class NamesNoBean { }

    @AutoConfigureCrashTest(calls = Ledger.class)
    static class NamesProtectedBean { }

    @Test
    void oneConnectionIsEnoughForEveryPoint() {
        application.withUserConfiguration(Plain.class).run(context -> {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE ledger (cents INT)");
            CrashReport report = context.getBean(CrashTest.class).of(context.getBean(Ledger.class)::book)
                    .effect("cents", () -> jdbc.queryForObject("SELECT sum(cents) FROM ledger", Long.class)).verify();
            assertThat(ShopCases.scenarios(report, Verdict.OK)).contains("die before commit", "fail after commit");
        });
    }

    @Test
    void withoutTheAnnotationNothingIsProbed() {
        application.run(context -> {
            assertThat(context).doesNotHaveBean(CrashTest.class).doesNotHaveBean(CrashHooks.class);
            assertThat(context).doesNotHaveBean(BeanProbes.class).doesNotHaveBean(Probes.class);
        });
    }

    @Test
    void aDisabledNebisFailsTheTest() {
        application.withUserConfiguration(Plain.class).withPropertyValues("nebis.idempotent.enabled=false")
                .run(context -> assertThatThrownBy(context.getBean(CrashTest.class).of(key -> { })
                        .effect("time", System::nanoTime)::run).hasMessageContaining("Nebis is not running"));
    }

    @Test
    void aTypeThatCannotBeProbedStopsTheStart() {
        application.withUserConfiguration(NamesNoBean.class).run(context ->
                assertThat(context).getFailure().hasMessageContaining("Mailer is not the type of any bean"));
        application.withUserConfiguration(NamesProtectedBean.class).run(context ->
                assertThat(context).getFailure().hasMessageContaining("Ledger has protected methods"));
    }

    @Test
    void aWriteToAnotherDatabaseFollowsItsMark() {
        application.withUserConfiguration(Plain.class).withBean(AboveService.class).withPropertyValues(
                "nebis.idempotent.datasources.primary.url=postgres://app:app-secret@"
                        + System.getenv("NEBIS_TEST_POSTGRES") + "/postgres",
                "nebis.idempotent.table-name=crash_elsewhere").run(context -> {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE ledger (cents INT)");
            CrashReport report = context.getBean(CrashTest.class).of(context.getBean(AboveService.class)::book)
                    .effect("cents", () -> jdbc.queryForObject("SELECT sum(cents) FROM ledger", Long.class)).verify();
            assertThat(ShopCases.scenarios(report, Verdict.OK)).contains("die before INSERT INTO ledger");
            assertThat(ShopCases.scenarios(report, Verdict.OPERATOR)).contains("die before commit", "die after commit");
        });
    }
}
