// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.declare.IdempotentMethod;
import org.junit.jupiter.api.Test;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;

/** Shared names, scopes and windows. */
class SharedKeysTest {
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

    static class Form {
        @Idempotent(bizType = "save", window = "5s")
        public void save(long id) { }
    }

    static class NoUnit {
        @Idempotent(window = "5")
        public void save(long id) { }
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
            IdempotentMethod save = context.getBean(ProtectedMethods.class).named("save");
            assertThat(save.operation().setting("duplicate-handler")).isEqualTo("wait");
        }
    }

    @Test
    void aWindowNeedsAUnit() {
        assertThatThrownBy(() -> Contexts.inMemory(NoUnit.class).run()).hasMessageContaining("such as 5s");
    }
}
