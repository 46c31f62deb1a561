// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.shop.Checkout;
import io.nebis.shop.Partners;
import io.nebis.shop.Payments;
import io.nebis.shop.Shop;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.web.client.RestTemplate;

/** Where an effect's mark might wait for a connection forever, a method promises none. */
@Tag("crashes")
@ExtendWith(OutputCaptureExtension.class)
@SuppressWarnings("removal") // RestTemplate, which applications still use
class SecondConnectionTest {
    /** Nebis knows no way to open connections beside this pool. */
    public static final class UnknownPool extends AbstractDataSource {
        public String getUrl() {
            return "jdbc:h2:mem:lending;DB_CLOSE_DELAY=-1";
        }

        @Override
        public Connection getConnection() throws SQLException {
            return DriverManager.getConnection(getUrl());
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }
    }

    private static void assertHoldsUntilTheCommit(SpringApplicationBuilder shop, String... arguments) {
        try (var context = shop.web(WebApplicationType.NONE).run(arguments)) {
            Payments payments = context.getBean(Payments.class);
            Runnable write = () -> context.getBean(JdbcTemplate.class).update("INSERT INTO crash_audit VALUES ('')");
            assertThat(CompletionCases.afterDeath(payments::run, () -> { })).isEqualTo("outcome-unknown");
            assertThat(CompletionCases.afterDeath(payments::run,
                    () -> context.getBean(Checkout.Orders.class).run(write))).isEqualTo("done-not-stored");
        }
    }

    @Test
    void behindPgBouncer(CapturedOutput log) {
        assertHoldsUntilTheCommit(new SpringApplicationBuilder(Shop.class), "--logging.level.io.nebis=warn",
                "--spring.datasource.url=jdbc:postgresql://${NEBIS_TEST_POSTGRES_PGBOUNCER_POOLER}/postgres"
                        + "?prepareThreshold=0",
                "--spring.datasource.username=app", "--spring.datasource.password=app-secret");
        assertThat(log.getOut()).contains("'marking' needs an operator", "behind a connection pooler");
    }

    @Test
    void aStepDoesNotRunIfItsTransactionHasPgBouncersOnlyConnection(CapturedOutput log) {
        try (var context = new SpringApplicationBuilder(Shop.class).run("--logging.level.io.nebis=warn",
                "--spring.datasource.url=jdbc:postgresql://${NEBIS_TEST_POSTGRES_PGBOUNCER_POOLER}/single"
                        + "?prepareThreshold=0",
                "--spring.datasource.username=app", "--spring.datasource.password=app-secret", "--server.port=0",
                "--nebis.idempotent.operations.saleWithoutKey.payWithoutKey.budget-millis=500")) {
            String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
            String key = UUID.randomUUID().toString();
            assertThatThrownBy(() -> KilledShop.send(new RestTemplate(), url, "saleWithoutKey", key))
                    .hasMessageContaining("urn:nebis:problem:unavailable");
            assertThat(context.getBean(Partners.class).count("charge", key)).isZero();
        }
        assertThat(log.getOut()).contains("'saleWithoutKey' records its steps on a second connection");
    }

    @Test
    void onThePoolsOwnConnections(CapturedOutput log) {
        assertHoldsUntilTheCommit(new SpringApplicationBuilder(Shop.class).initializers(context ->
                ((GenericApplicationContext) context).registerBean(DataSource.class, UnknownPool::new)),
                "--logging.level.io.nebis=warn");
        assertThat(log.getOut()).contains("'marking' needs an operator", "borrows its connections");
    }
}
