// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.LoggedFailure;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What is not stored or logged unless the application asks for it. */
class PrivacyTest {
    record User(String name, @JsonIgnore String passwordHash) { }

    static class WeakPassword extends RuntimeException {
        private static final long serialVersionUID = 1L;
        int shortest;
        String password;
    }

    static class Accounts {
        @Idempotent(bizType = "register", keyExpression = "#name")
        public User register(String name, String hash) {
            return new User(name, hash);
        }

        @Idempotent(bizType = "login", keyExpression = "#name")
        public Map<String, Object> login(String name) {
            return Map.of("access_token", "abc");
        }

        @Idempotent(bizType = "change", keyExpression = "#name", finalExceptions = WeakPassword.class)
        public void change(String name) {
            WeakPassword refusal = new WeakPassword();
            refusal.shortest = 8;
            refusal.password = "abc";
            throw refusal;
        }
    }

    @Test
    void aPasswordOrLoginTokenReachesOnlyTheFirstCaller() {
        try (var context = Contexts.perCaller(Accounts.class).run()) {
            Accounts accounts = context.getBean(Accounts.class);
            assertThat(accounts.register("ann", "abc").passwordHash()).isEqualTo("abc");
            assertThat(accounts.login("ann")).containsEntry("access_token", "abc");
            List<Runnable> repeats = List.of(() -> accounts.register("ann", "abc"), () -> accounts.login("ann"));
            for (Runnable repeat : repeats) {
                assertThatThrownBy(repeat::run).isInstanceOfSatisfying(IdempotentException.class,
                        refusal -> assertThat(refusal.getProblem()).isEqualTo("done-not-stored"));
            }
            assertThat(accounts.register("bob", "")).isEqualTo(accounts.register("bob", ""));
            assertThat(catchThrowable(() -> accounts.change("ann"))).extracting("password").isEqualTo("abc");
            assertThat(catchThrowable(() -> accounts.change("ann"))).extracting("shortest", "password")
                    .containsExactly(8, null);
        }
    }

    private static String logged(String... properties) {
        try (var context = Contexts.perCaller(Accounts.class).properties(properties).run()) {
            StringWriter text = new StringWriter();
            LoggedFailure.of(new IllegalStateException("DE89", new ArithmeticException("DE89")),
                    context.getBean(ProtectedMethods.class).named("login").operation())
                    .printStackTrace(new PrintWriter(text));
            return text.toString();
        }
    }

    @Test
    void aLogGetsTheTextsOfAnExceptionOnlyOnRequest() {
        assertThat(logged()).contains("IllegalStateException", "ArithmeticException", "PrivacyTest.logged")
                .doesNotContain("DE89");
        assertThat(logged("nebis.idempotent.log.exception-text=true")).contains("DE89");
    }
}
