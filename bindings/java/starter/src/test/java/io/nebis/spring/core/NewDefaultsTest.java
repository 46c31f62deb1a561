// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.jni.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.util.ClassUtils;

/** Shared names, scopes and windows. */
class NewDefaultsTest {
    static class OneName {
        @Idempotent(bizType = "order")
        public void pay(long id) { }

        @Idempotent(bizType = "order")
        public void cancel(long id) { }
    }

    static class Shared {
        @Idempotent(bizType = "order", shared = true, keyExpression = "#id", scope = "public")
        public String byUser(long id) {
            return "user";
        }

        @Idempotent(bizType = "order", shared = true, keyExpression = "#id", scope = "public")
        public String byJob(long id) {
            return "job";
        }
    }

    static class NoScope {
        @Idempotent(keyExpression = "#orderId")
        public void refund(long orderId) { }
    }

    static class Form {
        @Idempotent(window = "5s")
        public void save(long id) { }
    }

    static class NoUnit {
        @Idempotent(window = "5")
        public void save(long id) { }
    }

    @Test
    void twoMethodsNeedTwoNames() {
        assertOnlyNewDefaultsRefuse(OneName.class, "shared = true");
    }

    @Test
    void aServicesBusinessKeyNeedsAScope() {
        assertOnlyNewDefaultsRefuse(NoScope.class, "scope = \"public\"");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void oldDefaultsLogAndCountWhatNewOnesRefuse(CapturedOutput log) {
        try (var context = Contexts.inMemory(OneName.class).sources(NoScope.class)
                .properties(Applications.OLDEST_DEFAULTS).run()) {
            for (String rule : List.of("refuses_shared_operation", "scopes_business_keys")) {
                assertThat(context.getBean(NativeEngine.class).metrics()).contains("rule=\"" + rule + "\"} 1\n");
                await().atMost(Duration.ofSeconds(60)).until(() -> log.getOut().contains("rule=" + rule));
            }
        }
        assertThat(log.getOut()).containsOnlyOnce("also has the bizType").containsOnlyOnce("could each run it once")
                .contains("defaults: 0.3");
    }

    @Test
    void aUserAndAJobCanShareARecord() {
        try (var context = Contexts.inMemory(Shared.class).run()) {
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("user", "", "USER"));
            context.getBean(Shared.class).byUser(7);
            SecurityContextHolder.clearContext();
            assertThat(context.getBean(Shared.class).byJob(7)).isEqualTo("user");
        }
    }

    @Test
    void aSecondClickWaitsForTheFirstResponse() {
        try (var context = Contexts.inMemory(Form.class).run()) {
            ProtectedMethod save = (ProtectedMethod) context.getBean(ProtectedMethods.class)
                    .register(ClassUtils.getMethod(Form.class, "save", long.class), Form.class);
            assertThat(save.operation().setting("duplicate-handler")).isEqualTo("wait");
        }
    }

    @Test
    void aWindowNeedsAUnit() {
        assertThatThrownBy(() -> Contexts.inMemory(NoUnit.class).run()).hasMessageContaining("such as 5s");
    }

    private static void assertOnlyNewDefaultsRefuse(Class<?> bean, String remedy) {
        Contexts.inMemory(bean).properties(Applications.OLDEST_DEFAULTS).run().close();
        for (String version : List.of("0.3", "0.3.0", "v0.3", "\"0.3\"", "0.4", "v0.4.0", "0.5")) {
            assertThatThrownBy(() -> Contexts.inMemory(bean).properties("nebis.idempotent.defaults=" + version).run())
                    .as(version).hasMessageContaining(remedy);
        }
    }
}
