// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class StepsTest {
    private static final List<String> EFFECTS = new CopyOnWriteArrayList<>();
    private static final Map<String, String> CHARGES = new ConcurrentHashMap<>();
    private static ConfigurableApplicationContext context;
    private static Shop shop;
    private static IdempotentRecords records;

    static class Effects {
        @Bean
        IdempotentOutcomeResolver askBank() {
            return question -> CHARGES.containsKey(question.key()) ? Finding.happened(CHARGES.get(question.key()))
                    : Finding.didNotHappen();
        }

        @IdempotentStep(value = "reserve", item = "#product")
        public void reserve(String product) {
            EFFECTS.add("reserve " + product);
        }

        @IdempotentStep(value = "charge", outcomeResolver = "askBank", finalExceptions = ArithmeticException.class)
        public String charge(String order) {
            EFFECTS.add("charge");
            if ("no-cover".equals(order)) {
                throw new ArithmeticException("no cover");
            }
            CHARGES.put(IdempotentContext.current().attempt().key(), "receipt");
            return "receipt";
        }

        @Bean
        IdempotentOutcomeResolver askMailServer() {
            return question -> Finding.happened(null);
        }

        @IdempotentStep(value = "mail", outcomeResolver = "askMailServer")
        public void mail() {
            EFFECTS.add("mail");
        }

        @IdempotentStep("points")
        public int points() {
            EFFECTS.add("points");
            return 5;
        }

        @IdempotentStep(value = "ship", item = "#parcel", settings = "on-unknown=retry")
        public Mono<String> ship(String parcel) {
            return Mono.deferContextual(reactor -> {
                EFFECTS.add(parcel + " " + reactor.get(IdempotentContext.class).attempt().key());
                return Mono.just(parcel);
            });
        }
    }

    static class Shop {
        @Autowired
        private Effects effects;

        @Idempotent(bizType = "checkout", keyExpression = "#order", scope = "public",
                steps = {"reserve", "charge", "points"})
        public String checkout(String order) {
            List.of("tea", "cake").forEach(effects::reserve);
            return effects.charge(order) + " " + effects.points();
        }

        @Idempotent(bizType = "greet", keyExpression = "#order", scope = "public", steps = {"mail", "points"})
        public int greet(String order) {
            effects.mail();
            return effects.points();
        }

        @Idempotent(bizType = "gift", keyExpression = "#order", scope = "public", steps = {"reserve", "points"})
        public void gift(String order, Consumer<Effects> work) {
            work.accept(effects);
        }

        @Idempotent(bizType = "deliver", keyExpression = "#order", scope = "public", steps = "ship")
        public Mono<String> deliver(String order) {
            return Flux.just("a", "b").concatMap(effects::ship).reduce(String::concat);
        }
    }

    static class WithWindow {
        @Idempotent(window = "5s", steps = "a")
        public void send(String text) { }
    }

    static class Mistyped {
        @IdempotentStep("chrage")
        public void charge() { }
    }

    @BeforeAll
    static void start() {
        context = Contexts.inMemory(Effects.class, Shop.class)
                .properties("nebis.idempotent.operations.checkout.charge.lock-expire-millis=7000").run();
        shop = context.getBean(Shop.class);
        records = context.getBean(IdempotentRecords.class);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @BeforeEach
    void reset() {
        records.clear();
        EFFECTS.clear();
        CHARGES.clear();
    }

    @ParameterizedTest
    @EnumSource
    void aRetryContinuesWhereTheRequestStopped(StepFault fault) {
        records.failStep("checkout.charge", fault);
        assertThatThrownBy(() -> shop.checkout("order-1")).hasMessageContaining("a test has interrupted");
        assertThat(shop.checkout("order-1")).isEqualTo("receipt 5");
        assertThat(shop.checkout("order-1")).isEqualTo("receipt 5");
        assertThat(EFFECTS).containsExactly("reserve tea", "reserve cake", "charge", "points");
    }

    @Test
    void anUnknownStepWithoutAResolverIsHeld() {
        records.failStep("checkout.points", StepFault.IN);
        assertThatThrownBy(() -> shop.checkout("order-1")).hasMessageContaining("a test has interrupted");
        assertProblem("outcome-unknown", () -> shop.checkout("order-1"));
        assertThat(EFFECTS).containsExactly("reserve tea", "reserve cake", "charge", "points");
    }

    @Test
    void aStepWithoutAValueIsResolvedWithoutOne() {
        records.failStep("greet.mail", StepFault.IN);
        assertThatThrownBy(() -> shop.greet("order-1")).hasMessageContaining("a test has interrupted");
        assertThat(shop.greet("order-1")).isEqualTo(5);
        assertThat(EFFECTS).containsExactly("mail", "points");
    }

    @Test
    void aFinalExceptionOfAStepEndsTheRequest() {
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> shop.checkout("no-cover")).isInstanceOf(ArithmeticException.class);
        }
        assertThat(records.replays()).as("the request, and none of its steps").isOne();
    }

    @ParameterizedTest
    @EnumSource
    void aMonoResumesWithTheSameKeys(StepFault fault) {
        records.failStep("deliver.ship", fault);
        assertThatThrownBy(() -> shop.deliver("order-1").block()).hasMessageContaining("a test has interrupted");
        assertThat(shop.deliver("order-1").block()).isEqualTo("ab");
        assertThat(EFFECTS).hasSize(fault == StepFault.IN ? 3 : 2);
        assertThat(EFFECTS.stream().distinct()).hasSize(2);
    }

    @Test
    void misuseIsRefusedBeforeTheEffect() {
        Effects effects = context.getBean(Effects.class);
        assertThatThrownBy(effects::points).hasMessageContaining("was called outside its request");
        assertThatThrownBy(() -> effects.ship("a").block()).hasMessageContaining("was called outside its request");
        assertThatThrownBy(() -> shop.gift("a", steps -> steps.charge("a")))
                .hasMessageContaining("is not among the steps of 'gift'");
        assertThatThrownBy(() -> shop.gift("b", steps -> steps.reserve(null))).hasMessageContaining("its item is null");
        assertThat(EFFECTS).isEmpty();
        assertThatThrownBy(() -> shop.gift("c", steps -> {
            steps.points();
            steps.points();
        })).hasMessageContaining("was called twice in one request");
        assertThat(EFFECTS).containsExactly("points");
    }

    @Test
    void aStepHasItsOwnSettings() {
        assertThat(context.getBean(NativeEngine.class).metrics())
                .contains("nebis_lease_seconds{operation=\"checkout.charge\"} 7")
                .contains("nebis_lease_seconds{operation=\"checkout\"} 10");
    }

    @Test
    void contradictionsStopTheStart() {
        assertThatThrownBy(() -> Contexts.inMemory(WithWindow.class).run())
                .hasMessageContaining("cannot have a window");
        assertThatThrownBy(() -> Contexts.inMemory(Effects.class, Shop.class, Mistyped.class).run())
                .hasMessageContaining("no @Idempotent method lists the step 'chrage'");
    }
}
