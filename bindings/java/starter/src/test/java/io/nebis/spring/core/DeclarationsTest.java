// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.declare.ApplicationSettings;
import io.nebis.spring.declare.OperationPolicy;
import io.nebis.spring.watch.effects.DeclaredEffects;
import jakarta.servlet.http.HttpSession;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.SessionAttribute;
import org.springframework.web.bind.annotation.SessionAttributes;

/** What start-up makes of a method's effects. */
class DeclarationsTest {
    private static final String DATABASE = "nebis.idempotent.effects=database";

    static class Bare {
        @Idempotent(settings = "key-rule=all-parameters")
        public void pay(long id) { }

        @Idempotent(settings = "key-rule=all-parameters")
        public void refund(long id) { }

        @Idempotent(window = "5s")
        public void save(long id) { }

        @Idempotent(mode = "execute", settings = "key-rule=all-parameters")
        public void charge(long id) { }
    }

    static class WithSession {
        @PostMapping
        @Idempotent(bizType = "session", window = "5s")
        public void order(String address, HttpSession session) { }
    }

    static class WithAttribute {
        @PostMapping
        @Idempotent(bizType = "attribute", settings = "key-rule=all-parameters", recordExpireHours = 24)
        public void order(String address, @SessionAttribute List<String> cart) { }
    }

    record Cart(List<String> items) { }

    record ShopUser(long id) { }

    @SessionAttributes("cart")
    static class WithSessionModel {
        @PostMapping
        @Idempotent(bizType = "model")
        public void order(Cart cart) { }
    }

    @SessionAttributes("cart")
    static class Checkout {
        @PostMapping
        @Idempotent(bizType = "login", window = "5s")
        public void withLogin(String address, @SessionAttribute ShopUser user) { }

        @PostMapping
        @Idempotent(bizType = "id", window = "5s")
        public void withId(String address, @SessionAttribute String cartId) { }

        @PostMapping
        @Idempotent(bizType = "keyed", keyFromHeader = "Idempotency-Key")
        public void withKey(String address, HttpSession session) { }
    }

    static class Charge {
        @Idempotent(bizType = "charge", mode = "execute", settings = "key-rule=all-parameters")
        public void charge(long id) {
            throw new IllegalStateException("the INSERT failed");
        }
    }

    static class Booking {
        @Idempotent(bizType = "book", effects = "${declared}", settings = "key-rule=all-parameters")
        public void book(long id) { }
    }

    static class Later {
        @Idempotent(effects = "database", settings = "key-rule=all-parameters")
        public CompletableFuture<Void> book(long id) {
            return CompletableFuture.completedFuture(null);
        }
    }

    static class Retried {
        private final Deque<RuntimeException> failures = new ArrayDeque<>(
                List.of(new IllegalStateException("no reply"), new NotExecutedException("connection refused")));

        @Idempotent(effects = "external", settings = "key-rule=all-parameters")
        public void charge(long id) {
            throw failures.remove();
        }
    }

    @Test
    void oneErrorListsAllMethodsWithoutEffects() {
        String problem = ": it does not say what it changes";
        for (String general : List.of("nebis.idempotent.enabled=true", "nebis.idempotent.mode=execute")) {
            assertThat(Applications.failure(Contexts.withoutEffects(Bare.class)
                    .properties(Applications.MEMORY, general)))
                    .contains("Bare.pay()" + problem, "Bare.refund()" + problem)
                    .contains("effects = \"database\"", "effects = \"external\"");
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # general effects, own setting, result
                , mode=execute, EXTERNAL
                , mode=mark,    EXTERNAL
        database, mode=execute, EXTERNAL
        database, mode=mark,    EXTERNAL
                , mode=atomic,  DATABASE
                , mode=hooked,  DATABASE
                , claim=inside, DATABASE
        database, mode=hooked,  DATABASE
        external, mode=atomic,  DATABASE
        external, claim=inside, DATABASE
        """)
    void anOwnModeOrClaimImpliesTheEffects(String general, String own, DeclaredEffects expected) {
        assertThat(effectsOf("pay", general, own)).isEqualTo(expected);
    }

    @Test
    void aWindowIsExternalUnlessTheGeneralSettingSaysOtherwise() {
        assertThat(effectsOf("save", null, "compare=key")).isEqualTo(DeclaredEffects.EXTERNAL);
        assertThat(effectsOf("save", "database", "compare=key")).isEqualTo(DeclaredEffects.DATABASE);
    }

    @ParameterizedTest
    @ValueSource(classes = {WithSession.class, WithAttribute.class, WithSessionModel.class})
    void aKeyFromTheContentThatMissesTheSessionIsRefused(Class<?> controller) {
        assertRefused("also reads the session", controller);
        Contexts.inMemory(controller).properties("nebis.idempotent.enabled=false").run().close();
    }

    @Test
    void aNamedKeyAnIdOrALoginMayComeWithTheSession() {
        try (var context = Contexts.inMemory(Checkout.class).run()) {
            assertThat(context.isRunning()).isTrue();
        }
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
        assertRefused("effects is 'db'; write \"database\" if", Booking.class, "declared=db");
        assertRefused("effects is 'undeclared'; write \"database\" if", Booking.class, "declared=undeclared");
        assertRefused("remove unlisted, set effects", Charge.class, "nebis.idempotent.operations.charge.unlisted=fail");
        for (String setting : List.of("mode=atomic", "claim=inside")) {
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

    /** {@code general} may be null. */
    private static DeclaredEffects effectsOf(String name, String general, String own) {
        Method method = ClassUtils.getMethod(Bare.class, name, long.class);
        ApplicationSettings settings = new ApplicationSettings(new DefaultListableBeanFactory());
        String[] setting = own.split("=");
        settings.take("operations." + OperationPolicy.defaultName(method, Bare.class) + "." + setting[0], setting[1]);
        if (general != null) {
            settings.take("effects", general);
        }
        return new OperationPolicy(method.getAnnotation(Idempotent.class), method, Bare.class, settings,
                UnaryOperator.identity(), null).effects();
    }

    private static void assertRefused(String reason, Class<?> bean, String... properties) {
        assertThatThrownBy(() -> Contexts.inMemory(bean).properties(properties).run()).hasMessageContaining(reason);
    }
}
