// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

class TransactionalStepsTest {
    @TempDir
    private Path folder;

    static class Stock {
        @Autowired
        private JdbcTemplate jdbc;

        @Transactional
        @IdempotentStep(value = "reserve", effects = "database")
        public void reserve(String order) {
            jdbc.update("INSERT INTO tx_steps VALUES (?)", order);
        }

        @Transactional
        @IdempotentStep(value = "confirm", effects = "database")
        public void confirm(String order) {
            jdbc.update("INSERT INTO tx_steps VALUES (?)", order);
        }
    }

    static class Shop {
        @Autowired
        private Stock stock;

        @Idempotent(bizType = "checkout", keyExpression = "#p0", scope = "public", steps = {"reserve", "confirm"})
        public void checkout(String order) {
            stock.reserve(order);
            stock.confirm(order);
        }
    }

    private SpringApplicationBuilder application(Application.Server server, Class<?>... beans) {
        return Application.on(server, false, folder).sources(beans);
    }

    @ParameterizedTest
    @CsvSource({"MARIADB, native", "MYSQL, application", "POSTGRES, application"})
    void eachStepCommitsOnce(Application.Server server, String connections) {
        try (ConfigurableApplicationContext context = application(server, Stock.class, Shop.class)
                .run("--nebis.connections=" + connections)) {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE IF NOT EXISTS tx_steps (id VARCHAR(64))");
            for (String step : List.of("reserve", "confirm")) {
                for (StepFault fault : StepFault.values()) {
                    String order = UUID.randomUUID().toString();
                    context.getBean(IdempotentRecords.class).failStep("checkout." + step, fault);
                    assertThatThrownBy(() -> context.getBean(Shop.class).checkout(order))
                            .hasMessageContaining("a test has interrupted");
                    context.getBean(Shop.class).checkout(order);
                    assertThat(jdbc.queryForObject("SELECT count(*) FROM tx_steps WHERE id = ?", int.class, order))
                            .as(fault + " " + step).isEqualTo(2);
                }
            }
        }
    }
}
