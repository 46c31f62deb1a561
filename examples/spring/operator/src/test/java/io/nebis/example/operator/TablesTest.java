// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A migration tool creates the tables as their owner. The application's user may only read and write them. */
class TablesTest {
    @ParameterizedTest
    @ValueSource(strings = {"flyway", "liquibase"})
    void theMigrationLeavesH2ToNebis(String tool) {
        try (ConfigurableApplicationContext app = Shop.builder("spring." + tool + ".enabled=true").run()) {
            Payouts payouts = app.getBean(Payouts.class);
            assertThatThrownBy(() -> payouts.payOut("p1", 200)).isInstanceOf(UncheckedIOException.class);
            app.getBean(Reconciliation.class).settleBookedPayouts();
            assertThat(payouts.payOut("p1", 200)).isEqualTo(new Bank.Transfer("T-p1", 200));
        }
    }

    @ParameterizedTest
    @CsvSource({"flyway, postgresql, native", "flyway, mysql, application", "liquibase, postgresql, application",
        "liquibase, mysql, native"})
    void theApplicationSettlesAPayoutWithoutTheRightToCreateTables(String tool, String server, String connections) {
        boolean postgres = server.equals("postgresql");
        String host = "jdbc:" + server + "://" + System.getenv(postgres ? "NEBIS_TEST_POSTGRES" : "NEBIS_TEST_MYSQL");
        JdbcTemplate owner = new JdbcTemplate(
                new DriverManagerDataSource(host + (postgres ? "/postgres" : "/app"), "admin", "admin-secret"));
        owner.execute("CREATE DATABASE by_" + tool);
        owner.execute(!postgres ? "CREATE USER IF NOT EXISTS shop IDENTIFIED BY 'shop-secret'"
                : "DO $$ BEGIN CREATE ROLE shop LOGIN PASSWORD 'shop-secret'; "
                        + "EXCEPTION WHEN duplicate_object THEN NULL; END $$");
        String prefix = "spring." + tool;
        String[] properties = {prefix + ".enabled=true", prefix + ".user=admin",
            prefix + ".password=admin-secret", "spring.datasource.url=" + host + "/by_" + tool,
            "spring.datasource.username=shop", "spring.datasource.password=shop-secret",
            "nebis.connections=" + connections};

        try (ConfigurableApplicationContext first = Shop.builder(properties).run()) {
            assertThatThrownBy(() -> first.getBean(JdbcTemplate.class).execute("CREATE TABLE other (id INT)"))
                    .isInstanceOf(DataAccessException.class);
            assertThatThrownBy(() -> first.getBean(Payouts.class).payOut("p1", 200))
                    .isInstanceOf(UncheckedIOException.class);
            first.getBean(Reconciliation.class).settleBookedPayouts();
        }
        try (ConfigurableApplicationContext second = Shop.builder(properties).run()) {
            assertThat(second.getBean(Payouts.class).payOut("p1", 200)).isEqualTo(new Bank.Transfer("T-p1", 200));
            assertThat(second.getBean(Shop.SilentBank.class).booked).isEmpty();
            assertThat(second.getBean(JdbcTemplate.class).queryForList("SELECT actor FROM idempotent_audit",
                    String.class)).isEqualTo(List.of("reconciliation"));
        }
    }
}
