// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import cn.dev33.satoken.context.mock.SaTokenContextMockUtil;
import cn.dev33.satoken.stp.StpUtil;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.declare.Collaborators;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;

/** The errors that an upgraded application can meet. Following one must not run a retry again. */
class UpgradeErrorsTest {
    private static final String MONGO = "spring.data.mongodb.uri=mongodb://127.0.0.1/shop";

    static class Refunds {
        @Idempotent(bizType = "refund", keyExpression = "#order")
        public String refund(String order) {
            return "refunded again";
        }
    }

    static class Bob implements IdempotentCallerResolver {
        @Override
        public String principal() {
            return "bob";
        }
    }

    static class Annotated {
        @Idempotent(bizType = "cancel", keyExpression = "#order", settings = "defaults=0.7")
        public void cancel(String order) { }
    }

    static class Pay {
        @Idempotent(bizType = "order", settings = "key-rule=all-parameters")
        public String pay(long id) {
            return "paid";
        }
    }

    static class Cancel {
        @Idempotent(bizType = "order", settings = "key-rule=all-parameters")
        public void cancel(long id) { }
    }

    static class Renamed {
        @Idempotent(bizType = "pay", settings = "key-rule=all-parameters")
        public String pay(long id) {
            return "paid now";
        }

        @Idempotent(bizType = "cancel", settings = "key-rule=all-parameters")
        public String cancel(long id) {
            return "cancelled";
        }
    }

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    @ParameterizedTest
    @ValueSource(strings = {"nebis.defaults", "nebis.idempotent.defaults", "forgeadmin.idempotent.defaults",
        "nebis.idempotent.operations.refund.defaults", "nebis.idempotent.request-hash-scheme"})
    void aRemovedSettingIsAnUnknownKey(String property) {
        assertThat(Applications.failure(Contexts.perCaller(Refunds.class).properties(property + "=0.7")))
                .contains(property, "no setting has this name");
    }

    @Test
    void aRemovedSettingInAnAnnotationIsRefused() {
        assertThatThrownBy(() -> Contexts.perCaller(Annotated.class).run())
                .hasMessageContainingAll("Annotated.cancel()", "defaults");
    }

    @Test
    void theFirstScopeInTheErrorKeepsTheRecordsOfEveryLogin() {
        String store = "nebis.idempotent.datasources.primary.url=" + Applications.databaseWithOldRecords();
        Throwable refusal = catchThrowable(() -> Contexts.of(Refunds.class).properties(store).run());
        Matcher advice = Pattern.compile("scope = \"(\\w+)\"").matcher(refusal.getMessage());
        assertThat(advice.find()).as(refusal.getMessage()).isTrue();
        String scope = "nebis.idempotent.operations.refund.scope=" + advice.group(1);

        try (var context = Contexts.of(Refunds.class).properties(store, scope).run()) {
            Refunds refunds = context.getBean(Refunds.class);
            SaTokenContextMockUtil.setMockContext(() -> {
                StpUtil.login(7);
                assertThat(refunds.refund("sa-token")).isEqualTo("refunded before");
            });
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("alice", "", "USER"));
            assertThat(refunds.refund("security")).isEqualTo("refunded before");
        }
        try (var context = Contexts.of(Refunds.class, Bob.class).properties(store, scope).run()) {
            assertThat(context.getBean(Refunds.class).refund("resolver")).isEqualTo("refunded before");
        }
    }

    @Test
    void aWebFluxServiceWithoutAScopeLearnsWhichOneKeepsItsRecords() {
        SpringApplicationBuilder application = Contexts.inMemory(Pay.class).initializers(context ->
                context.getBeanFactory().registerSingleton(Collaborators.WEBFLUX_FILTER, new Object()));
        assertThatThrownBy(application::run).message()
                .containsSubsequence("cannot see the caller", "scope = \"caller\", which keeps", "scope = \"public\"");
    }

    @Test
    void anApplicationWithOnlyMongoDbIsToldToCopyItsRecords() {
        assertThat(Applications.failure(Contexts.of(Pay.class).properties(MONGO)))
                .contains("only database is MongoDB", "nebis.db", "`nebis copy`");
    }

    @Test
    void theErrorForASharedNameSaysHowRenamedMethodsKeepTheirRecords(@TempDir Path folder) {
        String[] store = {"nebis.idempotent.datasources.primary.url=jdbc:sqlite:" + folder.resolve("records.db"),
            Applications.CREATE_SCHEMA};
        try (var context = Contexts.of(Pay.class).properties(store).run()) {
            context.getBean(Pay.class).pay(7);
        }
        assertThatThrownBy(() -> Contexts.of(Pay.class, Cancel.class).properties(store).run())
                .hasMessageContainingAll("shared = true", "operations.<bizType>.previous-names=order");
        try (var context = Contexts.of(Renamed.class).properties(store).properties(
                "nebis.idempotent.operations.pay.previous-names=order",
                "nebis.idempotent.operations.cancel.previous-names=order").run()) {
            Renamed orders = context.getBean(Renamed.class);
            assertThat(orders.pay(7)).isEqualTo("paid");
            assertThat(orders.pay(8)).isEqualTo("paid now");
            assertThat(orders.cancel(8)).isEqualTo("cancelled");
        }
    }
}
