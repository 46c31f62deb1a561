// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Transactional;

/** Adds the cases that need a second instance. */
class PostgresOrdersTest extends OrderCases {
    static class WithoutSteps {
        @Transactional
        @Idempotent(bizType = "order", effects = "database", keyExpression = "#order")
        public String place(String order, String cart) {
            return "";
        }
    }

    PostgresOrdersTest() {
        super(Shop.url("POSTGRES"), false, "native");
    }

    @Test
    void aPausedOwnerRollsBackWhenItWakes() throws Exception {
        // A new instance gives an expired owner half a lease to come back.
        try (ConfigurableApplicationContext second = application()
                .run("--nebis.idempotent.lock-expire-millis=10s", "--nebis.idempotent.budget-millis=5s")) {
            afterTheCharge(() -> {
                outside.update("UPDATE step_record SET lease_expire_time = 1 WHERE status = 0");
                Orders.body = order -> {
                    String payment = second.getBean(Bank.class).charge(order, CARD);
                    outside.update("INSERT INTO step_orders VALUES (?, ?, ?)", order, order, payment);
                    return payment;
                };
                return CompletableFuture.supplyAsync(() ->
                        unchecked(() -> second.getBean(Orders.class).place(key, "cart"))).join() + " of the first";
            });
            assertProblem("fenced-off", this::place);
        }
        assertReplays(this::place);
    }

    @Test
    void aStepOutlastsItsRetentionWhileItsRequestIsOpen() throws Exception {
        interrupt(this::place);
        String step = " WHERE biz_type LIKE 'order.charge%'";
        long soon = outside.queryForObject("UPDATE step_record SET expire_time = expire_time - 23 * 3600000" + step
                + " RETURNING expire_time", long.class);
        try (ConfigurableApplicationContext second =
                application().run("--nebis.idempotent.scheduler-interval-millis=100")) {
            await().atMost(Duration.ofMinutes(2)).until(() -> second.isRunning()
                    && outside.queryForObject("SELECT expire_time FROM step_record" + step, long.class) > soon);
        }
        assertFinishes(this::place);
    }

    @Test
    void codeWithoutTheStepsDoesNotStartWhileARequestIsOpen() {
        interrupt(this::place);
        assertThatThrownBy(() -> Shop.on(url, false, service, WithoutSteps.class).run().close())
                .hasMessageContaining("so their retries would run again");
        assertOpen(1);
    }

    @Test
    void aCaughtDeclineThatDoomsTheTransactionEndsTheRequest() {
        Orders.body = order -> {
            try {
                return transaction().execute(_ -> unchecked(() -> bank.charge(order, Bank.NO_FUNDS)));
            } catch (RuntimeException declined) {
                return "declined";
            }
        };
        assertThatThrownBy(this::place).isInstanceOf(UnexpectedRollbackException.class);
        assertState(0, 0, 0);
    }

    @Test
    void aSequenceInAStepIsNoWrite() throws Exception {
        outside.execute("CREATE SEQUENCE IF NOT EXISTS step_numbers");
        Bank.AFTER_CHARGE.set(() -> assertThat(jdbc.queryForObject("SELECT nextval('step_numbers')", long.class))
                .isPositive());
        assertFinishes(this::place);
    }
}
