// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/** Steps that stop the start. */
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
}
