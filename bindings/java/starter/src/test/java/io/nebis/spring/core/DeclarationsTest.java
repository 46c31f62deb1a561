// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.boot.Applications;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.SessionAttribute;

/** What start-up makes of a method's effects. */
@ExtendWith(OutputCaptureExtension.class)
class DeclarationsTest {
    private static final String DATABASE = "nebis.idempotent.effects=database";

    static class Undeclared {
        @Idempotent
        public void pay(long id) { }

        @Idempotent
        public void refund(long id) { }

        @Idempotent(window = "5s")
        public void save(long id) { }

        @Idempotent(mode = "execute")
        public void charge(long id) { }
    }

    static class Checkout {
        @PostMapping
        @Idempotent(bizType = "session", window = "5s")
        public void withSession(String address, HttpSession session) { }

        @PostMapping
        @Idempotent(bizType = "attribute", window = "5s")
        public void withAttribute(String address, @SessionAttribute List<String> cart) { }

        @PostMapping
        @Idempotent(bizType = "id", window = "5s")
        public void withId(String address, @SessionAttribute String cartId) { }

        @PostMapping
        @Idempotent(bizType = "keyed", keyFromHeader = "Idempotency-Key")
        public void withKey(String address, HttpSession session) { }
    }

    static class Charge {
        @Idempotent(bizType = "charge", mode = "execute")
        public void charge(long id) {
            throw new IllegalStateException("the INSERT failed");
        }
    }

    static class Booking {
        @Idempotent(bizType = "book", effects = "${declared}")
        public void book(long id) { }
    }

    static class Later {
        @Idempotent(effects = "database")
        public CompletableFuture<Void> book(long id) {
            return CompletableFuture.completedFuture(null);
        }
    }

    static class Retried {
        private final Deque<RuntimeException> failures = new ArrayDeque<>(
                List.of(new IllegalStateException("no reply"), new NotExecutedException("connection refused")));

        @Idempotent(effects = "external")
        public void charge(long id) {
            throw failures.remove();
        }
    }

    @Test
    void oneErrorListsAllMethodsWithoutEffects() {
        String list = "change: " + Undeclared.class.getName() + ".pay(), " + Undeclared.class.getName() + ".refund().";
        assertThat(Applications.failure(Contexts.withoutEffects(Undeclared.class).properties(Applications.MEMORY)))
                .contains(list, "effects = \"database\"", "effects = \"external\"");
    }

    @Test
    void aKeyFromTheContentThatMissesTheSessionIsReported(CapturedOutput log) {
        Contexts.inMemory(Checkout.class).run().close();
        assertThat(log.getOut()).contains("'session' reads the session", "'attribute' reads the session")
                .doesNotContain("'id' reads", "'keyed' reads");
    }

    @Test
    void theGeneralSettingDoesNotMakeAnExecuteMethodRepeatable() {
        try (var context = Contexts.inMemory(Charge.class).properties(DATABASE).run()) {
            assertThatThrownBy(() -> context.getBean(Charge.class).charge(1)).hasMessage("the INSERT failed");
            Contexts.assertProblem("outcome-unknown", () -> context.getBean(Charge.class).charge(1));
        }
    }

    @Test
    void theSectionOverridesTheAnnotation() {
        Contexts.inMemory(Booking.class)
                .properties("declared=database", "nebis.idempotent.operations.book.effects=External").run().close();
    }

    @Test
    void writesThatCannotBeWatchedStopTheStart() {
        assertRefused("the application has no DataSource bean", Booking.class, "declared=database");
        assertRefused("its future may be completed by another thread", Later.class);
    }

    @Test
    void wrongAndContradictoryValuesStopTheStart() {
        assertRefused("effects is 'db'; write \"database\" or \"external\"", Booking.class, "declared=db");
        for (String setting : List.of("mode=atomic", "unlisted=fail", "claim=inside")) {
            assertRefused("effects = \"external\" contradicts", Booking.class, "declared=external",
                    "nebis.idempotent.operations.book." + setting);
        }
    }

    @Test
    void aRetryInsideTheCallDoesNotHideAnEarlierDoubt() {
        try (var context = Contexts.inMemory(Retried.class).run()) {
            Retried bank = context.getBean(Retried.class);
            Advised proxy = (Advised) bank;
            Advisor outer = context.getBean(OuterAdvisor.class);
            proxy.addAdvice(proxy.indexOf(outer) + 1, (MethodInterceptor) call -> {
                catchThrowable(((ProxyMethodInvocation) call).invocableClone()::proceed);
                return call.proceed();
            });
            assertThatThrownBy(() -> bank.charge(1)).isInstanceOf(IdempotentException.class);
            Contexts.assertProblem("outcome-unknown", () -> bank.charge(1));
        }
    }

    private static void assertRefused(String reason, Class<?> bean, String... properties) {
        assertThatThrownBy(() -> Contexts.inMemory(bean).properties(properties).run()).hasMessageContaining(reason);
    }
}
