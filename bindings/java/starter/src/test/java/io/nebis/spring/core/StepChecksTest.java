// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.web.client.RestTemplate;

/** Steps that stop the start. */
@SuppressWarnings("removal") // RestTemplate, which applications still use
class StepChecksTest {
    static class Bank {
        @IdempotentStep("charge")
        public void charge() { }
    }

    static class Shop {
        @Idempotent(scope = "public", steps = "charge", settings = "key-rule=all-parameters")
        public void checkout(String order) { }
    }

    static class OnThis extends Bank {
        @Idempotent(scope = "public", steps = "charge", settings = "key-rule=all-parameters")
        public void checkout(String order) {
            List.of(order).forEach(one -> pay());
        }

        private void pay() {
            charge();
        }
    }

    static class Facade extends Bank {
        public void pay() {
            charge();
        }
    }

    static class SelfInjected extends Bank {
        @Lazy
        @Autowired
        private SelfInjected self;

        @Idempotent(scope = "public", steps = {"charge", "fee"}, settings = "key-rule=all-parameters")
        public void checkout(String order) {
            self.charge();
            self.chargeFee();
        }

        @IdempotentStep("fee")
        public void chargeFee() {
            charge();
        }
    }

    @EnableAsync
    static class Asynchronous {
        @Async
        @IdempotentStep("charge")
        public void charge() { }
    }

    static class Private {
        @IdempotentStep("charge")
        private void charge() { }
    }

    static class WrongArgument {
        @IdempotentStep(value = "charge", arguments = "#card")
        public void charge(String cart) { }
    }

    static class WithoutCallback {
        @Idempotent(scope = "public", steps = "charge", onAbandoned = "missing", settings = "key-rule=all-parameters")
        public void checkout(String order) { }
    }

    @Test
    void aStepThatCannotBeProtectedStopsTheStart() {
        Map.of(OnThis.class, "calls this step on 'this'", Asynchronous.class, "remove @Async",
                Private.class, "a private method", WrongArgument.class, "arguments uses #card",
                WithoutCallback.class, "no AbandonedCallback bean").forEach((bean, message) ->
                assertThatThrownBy(() -> Contexts.inMemory(bean, Shop.class).run()).hasStackTraceContaining(message));
    }

    @Test
    void aCallOnThisThatOtherBeansCanReachStopsTheStart() {
        assertThatThrownBy(() -> Contexts.inMemory(Facade.class, Shop.class).run())
                .hasMessageContaining("Facade.pay() calls this step on 'this'");
    }

    record Session(String user, String accessToken) { }

    static class Login {
        @IdempotentStep("charge")
        public List<Session> charge() {
            return List.of();
        }
    }

    @Test
    void aStepThatReturnsALoginTokenStartsOnlyWithSealing() {
        assertThatThrownBy(() -> Contexts.inMemory(Login.class, Shop.class).run())
                .hasMessageContainingAll("Session.accessToken", "seal.keys");
        Contexts.inMemory(Login.class, Shop.class)
                .properties("nebis.idempotent.seal.keys.k1.secret=" + "0123456789abcdef".repeat(3)).run().close();
    }

    static class WrongUndo {
        @IdempotentStep(value = "charge", undoes = "reserv")
        public void charge() { }
    }

    @Test
    void aListedStepWithoutAMethodStopsTheStart() {
        assertThatThrownBy(() -> Contexts.inMemory(Shop.class).run())
                .hasMessageContaining("no bean has a method with @IdempotentStep(\"charge\")");
        assertThatThrownBy(() -> Contexts.inMemory(Shop.class, WrongUndo.class).run())
                .hasMessageContaining("it undoes 'reserv', but there is no such step");
    }

    @Test
    void protectedCallsWithinOneBeanAreAccepted() {
        try (var context = Contexts.inMemory(SelfInjected.class).run()) {
            context.getBean(SelfInjected.class).checkout("order");
        }
    }

    record Upload(String name, List<InputStream> parts) { }

    static class TakesStream {
        @IdempotentStep("charge")
        public void charge(Upload upload) { }
    }

    static class TakesLibraryObject {
        @IdempotentStep("charge")
        public void charge(RestTemplate request) { }
    }

    static class TakesFunction {
        @IdempotentStep("charge")
        public void charge(LongSupplier amount) { }
    }

    static class NamesArguments {
        @IdempotentStep(value = "charge", arguments = "#upload.name")
        public void charge(Upload upload) { }
    }

    static class TakesAnything {
        @IdempotentStep("charge")
        public String charge(Object amount) {
            return "charged";
        }
    }

    static class PassesAnything {
        @Autowired
        private TakesAnything bank;

        @Idempotent(bizType = "checkout", scope = "public", steps = "charge", keyExpression = "#order")
        public String checkout(String order, boolean asFunction) {
            return bank.charge(asFunction ? (LongSupplier) () -> 5 : List.of(5, bank));
        }
    }

    @Test
    void aStepMustNameItsArgumentsIfOneCannotBeCompared() {
        Map.of(TakesStream.class, InputStream.class, TakesLibraryObject.class, RestTemplate.class,
                TakesFunction.class, LongSupplier.class).forEach((bean, type) ->
                assertThatThrownBy(() -> Contexts.inMemory(bean, Shop.class).run())
                        .hasMessageContaining("have a " + type.getName() + ", which Nebis cannot compare"));
        Contexts.inMemory(NamesArguments.class, Shop.class).run().close();
    }

    @Test
    void suchAnArgumentIsRefusedAtTheCallIfItsTypeHidesIt() {
        try (var context = Contexts.inMemory(TakesAnything.class, PassesAnything.class).run()) {
            PassesAnything shop = context.getBean(PassesAnything.class);
            assertThatThrownBy(() -> shop.checkout("a", true)).hasStackTraceContaining("which Nebis cannot compare");
            assertThat(shop.checkout("b", false)).isEqualTo("charged");
        }
    }

    record Reply(String code) { }

    static class AnswersOddly {
        @IdempotentStep(value = "charge", failureExpression = "#result.code.startsWith('E')")
        public Reply charge(String code) {
            return new Reply(code);
        }
    }

    static class PassesCode {
        @Autowired
        private AnswersOddly bank;

        @Idempotent(bizType = "checkout", scope = "public", steps = "charge", keyExpression = "#order")
        public Reply checkout(String order, String code) {
            return bank.charge(code);
        }
    }

    @Test
    void aValueOnWhichTheFailureExpressionFailsLeavesItsStepUnknown() {
        try (var context = Contexts.inMemory(AnswersOddly.class, PassesCode.class).run()) {
            PassesCode shop = context.getBean(PassesCode.class);
            assertThat(shop.checkout("a", "OK")).isEqualTo(new Reply("OK"));
            assertThatThrownBy(() -> shop.checkout("b", null)).hasMessageContaining("cannot be evaluated");
            Contexts.assertProblem("outcome-unknown", () -> shop.checkout("b", null));
        }
    }
}
