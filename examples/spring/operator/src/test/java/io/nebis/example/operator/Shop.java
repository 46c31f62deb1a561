// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Import;

/** The example's beans, with a bank that loses every reply. */
@EnableAutoConfiguration
@Import({Payouts.class, Reconciliation.class, Shop.SilentBank.class})
class Shop {
    static final String NEBIS = "nebis.idempotent.";
    static final String CREATE_TABLES = NEBIS + "datasources.primary.create-schema=true";

    static class SilentBank implements Bank {
        final List<Transfer> booked = new CopyOnWriteArrayList<>();

        @Override
        public Transfer send(String reference, int cents) {
            booked.add(new Transfer("T-" + reference, cents));
            throw new UncheckedIOException(new IOException("the bank did not reply"));
        }

        @Override
        public Optional<Transfer> find(String reference) {
            return booked.stream().filter(transfer -> transfer.number().equals("T-" + reference)).findFirst();
        }
    }

    /** Without further properties, the application has no web server, and an H2 of its own. */
    static SpringApplicationBuilder builder(String... properties) {
        return new SpringApplicationBuilder(Shop.class).web(WebApplicationType.NONE).bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties("logging.level.root=off", "spring.flyway.enabled=false", "spring.liquibase.enabled=false",
                        "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID(),
                        NEBIS + "failure-expression=none", NEBIS + "lock-expire-millis=60s",
                        NEBIS + "record-expire-hours=24",
                        NEBIS + "budget-millis=20s", NEBIS + "limits.start-timeout-millis=60s")
                .properties(properties);
    }
}
