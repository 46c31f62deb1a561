// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOperator.Entry;
import io.nebis.spring.IdempotentOperator.Page;
import io.nebis.spring.IdempotentOperator.Result;
import io.nebis.spring.IdempotentOperator.State;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.IdempotentStep;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

class OperatorTest {
    private final List<ConfigurableApplicationContext> started = new ArrayList<>();
    private ConfigurableApplicationContext context;
    private IdempotentOperator operator;
    private Payouts payouts;

    static class Closed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Closed(String message) {
            super(message);
        }
    }

    static class Batches {
        static volatile String user = "ada";
        @Autowired Bank bank;

        @Idempotent(bizType = "batch", effects = Effects.EXTERNAL, keyExpression = "#id", scope = "caller",
                businessFields = "batch=#id", outcomeResolver = "askBank")
        public List<Bank.Transfer> send(String id) {
            return List.of(bank.send(id, 1));
        }

        @IdempotentStep(value = "announce", effects = Effects.EXTERNAL)
        public void announce(String id) {
            bank.send(id, 0);
        }
    }

    static class Checkout {
        @Autowired Batches batches;

        @Idempotent(bizType = "checkout", keyExpression = "#id", scope = "public", steps = "announce")
        public String run(String id) {
            batches.announce(id);
            return "shipped";
        }
    }

    static class Beans {
        @Bean
        IdempotentCallerResolver caller() {
            return () -> Batches.user;
        }

        @Bean
        IdempotentOutcomeResolver askBank(Bank bank) {
            return question -> bank.find(question.key() + "-confirmed").map(one -> Finding.happened(List.of(one)))
                    .orElse(Finding.unknown());
        }
    }

    private void start(String... properties) {
        context = Shop.builder(Shop.CREATE_TABLES).sources(Batches.class, Checkout.class, Beans.class)
                .properties(properties).run();
        started.add(context);
        operator = context.getBean(IdempotentOperator.class);
        payouts = context.getBean(Payouts.class);
    }

    @AfterEach
    void stop() {
        started.forEach(ConfigurableApplicationContext::close);
    }

    private Entry lose(String key) {
        assertThatThrownBy(() -> payouts.payOut(key, 200)).isInstanceOf(UncheckedIOException.class);
        return operator.find("payOut", key).get(0);
    }

    private List<Bank.Transfer> booked() {
        return context.getBean(Shop.SilentBank.class).booked;
    }

    @Test
    void aRetryGetsEachOutcome() {
        start();
        Entry paid = lose("paid");
        assertThat(paid.state()).isEqualTo(State.HELD);
        assertThat(paid.toString()).doesNotContain("paid");
        assertThat(operator.settle(paid, Finding.happened(new Bank.Transfer("T-9", 200)), "ada", "seen"))
                .isEqualTo(Result.DONE);
        assertThat(operator.settle(paid, Finding.didNotHappen(), "bob", "not seen")).isEqualTo(Result.STALE);
        assertThat(operator.settle(lose("closed"), Finding.refused(new Closed("account closed")), "ada", "told"))
                .isEqualTo(Result.DONE);
        assertThat(operator.settle(lose("lost"), Finding.didNotHappen(), "ada", "asked")).isEqualTo(Result.DONE);
        assertThat(operator.held(null)).isEqualTo(new Page(List.of(), null));
        assertThat(List.of("paid", "closed", "lost")).map(key -> operator.find("payOut", key).get(0).state())
                .containsExactly(State.DONE, State.REFUSED, State.FREE);

        assertThat(payouts.payOut("paid", 200)).isEqualTo(new Bank.Transfer("T-9", 200));
        assertThatThrownBy(() -> payouts.payOut("closed", 200)).isInstanceOf(Closed.class).hasMessage("account closed");
        assertThat(booked()).hasSize(3);
        lose("lost");
        assertThat(booked()).hasSize(4);
        assertThat(context.getBean(JdbcTemplate.class).queryForList("SELECT CONCAT_WS(' ', actor, source, action, "
                + "result) FROM idempotent_audit ORDER BY id", String.class)).containsExactly(
                "ada application happened done", "bob application did-not-happen stale",
                "ada application refused done", "ada application did-not-happen done");
    }

    @Test
    void aWrongValueOrAMissingReasonChangesNothing() {
        start();
        Entry payout = lose("p1");
        catchThrowable(() -> context.getBean(Batches.class).send("b1"));
        Entry batch = operator.find("batch", "b1").get(0);
        for (Object value : List.of("paid", Map.of("number", "T-1"), List.of(new Bank.Transfer("T-1", 200)))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> operator.settle(payout, Finding.happened(value), "ada", "seen"))
                    .withMessageContaining("give a " + Bank.Transfer.class.getName());
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> operator.settle(batch, Finding.happened(List.of("T-1")), "ada", "seen"));
        assertThatIllegalArgumentException().isThrownBy(() -> operator.settle(payout, Finding.unknown(), "ada", "no"));
        assertThatIllegalArgumentException().isThrownBy(() -> operator.settle(payout, Finding.didNotHappen(), "a", " "))
                .withMessageContaining("reason");
        assertThatIllegalArgumentException().isThrownBy(() -> operator.settle(payout, Finding.didNotHappen(), "", "no"))
                .withMessageContaining("actor");
        assertThatIllegalArgumentException().isThrownBy(() -> operator.ask(payout, "ada", "again"))
                .withMessageContaining("no resolver");
        assertThatIllegalArgumentException().isThrownBy(() -> operator.held("no cursor"));
        assertThatIllegalArgumentException().isThrownBy(() -> operator.find("payout", "p1"));
        assertThat(operator.held(null).entries()).map(Entry::id).containsExactlyInAnyOrder(payout.id(), batch.id());
    }

    @Test
    void eachCallerHasItsOwnEntryAndTheResolverIsAsked() {
        start();
        for (String user : List.of("bob", "ada")) {
            Batches.user = user;
            catchThrowable(() -> context.getBean(Batches.class).send("b1"));
        }
        lose("b1");
        List<Entry> found = operator.find("batch", "b1");
        assertThat(found).map(Entry::principal).containsExactlyInAnyOrder("ada", "bob");
        Entry ada = found.stream().filter(entry -> entry.principal().equals("ada")).findFirst().orElseThrow();
        assertThat(ada.fields()).isEqualTo(Map.of("batch", "b1"));
        assertThat(operator.find("batch", "b")).isEmpty();

        assertThat(operator.ask(ada, "job", "nightly")).isEqualTo(Result.UNDECIDED);
        booked().add(new Bank.Transfer("T-b1-confirmed", 1));
        operator.ask(ada, "job", "nightly");
        assertThat(context.getBean(Batches.class).send("b1")).containsExactly(new Bank.Transfer("T-b1-confirmed", 1));
    }

    @Test
    void aSettledStepLetsItsRequestFinish() {
        start();
        Checkout checkout = context.getBean(Checkout.class);
        catchThrowable(() -> checkout.run("c1"));
        Entry request = operator.unfinished(null).entries().get(0);
        Entry step = operator.held(null).entries().get(0);
        assertThat(List.of(request.bizType(), request.state(), step.bizType()))
                .containsExactly("checkout", State.UNFINISHED, "checkout.announce");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> operator.settle(request, Finding.didNotHappen(), "a", "b"));
        assertThatIllegalArgumentException().isThrownBy(() -> operator.settle(step, Finding.happened(1), "a", "b"));

        assertThat(operator.settle(step, Finding.happened(null), "ada", "seen")).isEqualTo(Result.DONE);
        assertThat(checkout.run("c1")).isEqualTo("shipped");
        assertThat(booked()).hasSize(1);
    }

    @Test
    void theJobSettlesEveryPageAndLeavesOtherServicesAlone() {
        String database = "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID();
        start(database, Shop.NEBIS + "service=other");
        Entry other = lose("p0");
        IdempotentOperator ofOther = operator;

        start(database, Shop.NEBIS + "service=shop");
        IntStream.range(0, 150).forEach(i -> catchThrowable(() -> payouts.payOut("p" + i, 200)));
        assertThat(operator.held(null).next()).isNotNull();
        context.getBean(Reconciliation.class).settleBookedPayouts();
        assertThat(operator.held(null).entries()).isEmpty();
        assertThat(payouts.payOut("p149", 200).number()).isEqualTo("T-p149");
        assertThat(booked()).hasSize(150);
        assertThat(ofOther.held(null).entries()).map(Entry::id).containsExactly(other.id());
    }

    @Test
    void aStoreErrorNamesItsCause() {
        start();
        Entry held = lose("p1");
        context.getBean(JdbcTemplate.class).execute("DROP TABLE idempotent_audit");
        assertThatThrownBy(() -> operator.settle(held, Finding.didNotHappen(), "ada", "asked"))
                .isInstanceOf(IdempotentException.class).hasMessageContaining("audit log");
    }

    @Test
    void theJobFindsNothingWhileNebisIsDisabled() {
        start(Shop.NEBIS + "enabled=false");
        catchThrowable(() -> payouts.payOut("p1", 200));
        assertThat(operator.held(null)).isEqualTo(new Page(List.of(), null));
        assertThat(operator.find("payOut", "p1")).isEmpty();
    }
}
