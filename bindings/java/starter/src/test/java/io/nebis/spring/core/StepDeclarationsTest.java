// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.ScriptedSteps.EFFECTS;
import static io.nebis.spring.core.ScriptedSteps.failOnce;
import static io.nebis.spring.core.ScriptedSteps.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.core.ScriptedSteps.Declined;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** What the start asks about database steps, several undo steps and envelopes, and what the answers do. */
class StepDeclarationsTest {
    private static final String FAILURES = "nebis.idempotent.failure-expression=#result.code != 0";
    private static StepApplication application;
    private static Steps steps;
    private static Shop shop;

    record Reply(int code) { }

    static class Database {
        @Bean
        DataSource dataSource() {
            return new DriverManagerDataSource("jdbc:postgresql://" + Applications.server("POSTGRES") + "/postgres",
                    "app", "app-secret");
        }
    }

    static class Steps {
        private final JdbcTemplate jdbc;

        Steps(DataSource source) {
            jdbc = new JdbcTemplate(source);
            jdbc.execute("CREATE TABLE IF NOT EXISTS step_rows (name VARCHAR(20))");
        }

        @IdempotentStep(value = "order", effects = "database", stays = true)
        public void saveOrder() {
            jdbc.update("INSERT INTO step_rows VALUES ('order')");
        }

        @IdempotentStep(value = "charge", effects = "external", finalExceptions = Declined.class,
                failureExpression = "#result.code == 402")
        public Reply charge() {
            return new Reply("declined".equals(run("charge")) ? 402 : 0);
        }

        @IdempotentStep(value = "debit", effects = "database")
        public void debit() {
            jdbc.update("INSERT INTO step_rows VALUES ('debit')");
        }

        @IdempotentStep(value = "refund", effects = "external", undoes = "charge", extent = "whole")
        public void refund() {
            run("refund");
        }

        @IdempotentStep(value = "coupon", effects = "external", undoes = "charge", extent = "part")
        public void returnCoupon() {
            run("coupon");
        }
    }

    static class Shop {
        @Idempotent(bizType = "checkout", keyExpression = "#order", scope = "public",
                steps = {"order", "charge", "debit", "refund", "coupon"})
        public Reply checkout(String order, Supplier<Reply> work) {
            return work.get();
        }
    }

    static class Request {
        @Idempotent(bizType = "open", keyExpression = "#order", scope = "public", steps = {"first", "second", "third"})
        public void checkout(String order) { }
    }

    static class OtherRequests {
        @Idempotent(bizType = "renew", keyExpression = "#order", scope = "public", steps = {"first", "second"})
        public void renew(String order) { }

        @Idempotent(bizType = "fee", keyExpression = "#order", scope = "public", steps = {"first", "third"})
        public void fee(String order) { }
    }

    static class Plain {
        @IdempotentStep(value = "third", effects = "external")
        public String third() {
            return "done";
        }
    }

    static class Wallet extends Plain {
        @IdempotentStep(value = "first", effects = "database")
        public void debit() { }

        @IdempotentStep(value = "second", effects = "external", finalExceptions = Declined.class)
        public void book() { }
    }

    static class TwoUndos extends Plain {
        @IdempotentStep(value = "first", effects = "external", undoes = "third")
        public void refund() { }

        @IdempotentStep(value = "second", effects = "external", undoes = "third")
        public void returnCoupon() { }
    }

    static class Envelope extends Plain {
        @IdempotentStep(value = "first", effects = "external")
        public Reply charge() {
            return new Reply(402);
        }

        @IdempotentStep(value = "second", effects = "external", failureExpression = "none")
        public Reply ship() {
            return new Reply(0);
        }
    }

    record BankReply(boolean success) { }

    static class ForeignEnvelope extends Plain {
        @IdempotentStep(value = "first", effects = "external")
        public boolean reserve() {
            return false;
        }

        @IdempotentStep(value = "second", effects = "external", undoes = "third")
        public BankReply refund() {
            return new BankReply(false);
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) {
        application = StepApplication.startWith(folder, List.of(FAILURES), Database.class, Steps.class, Shop.class);
        steps = application.context().getBean(Steps.class);
        shop = application.context().getBean(Shop.class);
    }

    @AfterAll
    static void stop() {
        application.context().close();
    }

    @BeforeEach
    void reset() {
        ScriptedSteps.reset();
    }

    private static String standing(String order) throws Exception {
        return application.records("list --standing --json --contains " + order);
    }

    @Test
    void anOpenQuestionStopsTheStart() {
        Map.of(Wallet.class, "set `stays` on 'first'", TwoUndos.class, "does not say how much",
                ForeignEnvelope.class, "reserve(); failureExpression = \"!#result.success\" on",
                Envelope.class, "failureExpression = \"#result.code != 0\" on").forEach((bean, message) ->
                assertThatThrownBy(() -> Contexts.inMemory(Database.class, bean, Request.class).properties(FAILURES)
                        .run()).hasStackTraceContaining(message));
    }

    @Test
    void oneErrorNamesEveryOpenRequestAndAllThatShareTheStep() {
        assertThatThrownBy(() -> Contexts.inMemory(Database.class, Wallet.class, Request.class, OtherRequests.class)
                .properties(FAILURES).run()).hasMessageContainingAll("operation 'open'", "operation 'renew'", "lookup",
                        "would apply to all of these requests: fee, open, renew")
                .hasMessageNotContaining("cannot protect");
    }

    @Test
    void anExpressionThatNamesItsTypeAsksOnlyTheStepsOfThatType() {
        String general = "--nebis.idempotent.failure-expression=#result instanceof T(" + Reply.class.getName()
                + ") and #result.code != 0";
        assertThatThrownBy(() -> Contexts.inMemory(Envelope.class, Request.class).properties(FAILURES).run(general))
                .hasMessageContainingAll("Envelope.charge()", "instanceof").hasMessageNotContaining("third()");
    }

    @Test
    void aDebitWithoutItsRefundIsListed() throws Exception {
        assertThatThrownBy(() -> shop.checkout("wallet", () -> {
            steps.saveOrder();
            steps.debit();
            throw new RejectedException("no seat");
        })).isInstanceOf(RejectedException.class);
        assertThat(standing("wallet")).contains("\"debit\"").doesNotContain("\"step\":\"order\"");
    }

    @Test
    void aReturnedCouponDoesNotReplaceAFailedRefund() throws Exception {
        Runnable attempt = () -> shop.checkout("coupon-order", () -> {
            steps.charge();
            try {
                steps.refund();
            } finally {
                steps.returnCoupon();
            }
            throw new RejectedException("no seat");
        });
        failOnce("refund", new NotExecutedException("no bank"));
        assertThatThrownBy(attempt::run).hasMessage("no bank");
        assertThatThrownBy(attempt::run).isInstanceOf(RejectedException.class);
        assertThat(EFFECTS).containsExactly("charge", "coupon", "refund");
        assertThat(standing("coupon-order")).doesNotContain("coupon-order");
    }

    @Test
    void aDeclineNeedsNoOperator() throws Exception {
        failOnce("charge", new Declined("no funds"));
        assertThatThrownBy(() -> shop.checkout("decline-thrown", () -> {
            steps.saveOrder();
            try {
                return steps.charge();
            } catch (Declined declined) {
                throw new IllegalArgumentException(declined.getMessage());
            }
        })).isInstanceOf(IllegalArgumentException.class);
        ScriptedSteps.NEXT_RUN.put("charge", () -> "declined");
        assertThat(shop.checkout("decline-returned", () -> {
            steps.saveOrder();
            return steps.charge();
        }).code()).isEqualTo(402);
        assertThat(standing("decline-") + application.records("list --unfinished --json"))
                .doesNotContain("decline-");
    }
}
