// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;

/** A method without a bizType has its records under its class and its name. */
class RenamedMethodsTest {
    private static final String FIRST_NAME = "io.nebis.spring.core.RenamedMethodsTest.Bank.pay";

    @TempDir
    private Path folder;

    static class Bank {
        @Idempotent(keyExpression = "#order", scope = "public")
        public String pay(String order) {
            return UUID.randomUUID().toString();
        }
    }

    static class Renamed {
        @Idempotent(keyExpression = "#order", scope = "public")
        public String charge(String order) {
            return UUID.randomUUID().toString();
        }
    }

    static class KeepsName {
        @Idempotent(bizType = FIRST_NAME, keyExpression = "#order", scope = "public")
        public String charge(String order) {
            return UUID.randomUUID().toString();
        }
    }

    private ConfigurableApplicationContext start(Class<?> bean, String... properties) {
        return Contexts.of(bean).properties("spring.application.name=shop", "logging.level.root=off",
                "nebis.idempotent.datasources.primary.url=jdbc:sqlite:" + folder.resolve("records.db"),
                "nebis.idempotent.datasources.primary.create-schema=true").properties(properties).run();
    }

    /** A test cannot delete a class, so the store is told that the method was in one that does not exist. */
    private static void deleteClass(ConfigurableApplicationContext context) {
        NativeEngine engine = context.getBean(NativeEngine.class);
        Map<String, String> sources = new HashMap<>(engine.sources());
        sources.replaceAll((name, source) -> source.replace("$Bank", "$Deleted"));
        engine.noteSources(sources);
    }

    private String payAndDeleteClass() {
        try (var context = start(Bank.class)) {
            deleteClass(context);
            return context.getBean(Bank.class).pay("a");
        }
    }

    @Test
    void aRenamedMethodStartsOnlyWithItsEarlierName() {
        String receipt = payAndDeleteClass();
        for (int instance = 0; instance < 2; instance++) {
            assertThat(catchThrowable(() -> start(Renamed.class).close()))
                    .hasMessageContainingAll("Renamed.charge()", "bizType = \"" + FIRST_NAME + "\"");
        }
        try (var context = start(KeepsName.class)) {
            assertThat(context.getBean(KeepsName.class).charge("a")).isEqualTo(receipt);
        }
    }

    @Test
    void previousNamesFindTheRecords() {
        String receipt = payAndDeleteClass();
        try (var context = start(Renamed.class, "nebis.idempotent.operations"
                + "[io.nebis.spring.core.RenamedMethodsTest.Renamed.charge].previous-names=" + FIRST_NAME)) {
            assertThat(context.getBean(Renamed.class).charge("a")).isEqualTo(receipt);
        }
    }

    @Test
    void anUnrelatedMethodIsAcceptedOnce() {
        String receipt = payAndDeleteClass();
        String digest = catchThrowable(() -> start(Renamed.class).close()).getMessage()
                .replaceFirst("(?s).*accept-key-rule: (\\p{XDigit}+).*", "$1");
        start(Renamed.class, "nebis.idempotent.accept-key-rule=" + digest).close();
        try (var context = start(Renamed.class)) {
            assertThat(context.getBean(Renamed.class).charge("a")).isNotEqualTo(receipt);
            assertThat(context.getBean(NativeEngine.class).sources()).doesNotContainKey(FIRST_NAME);
        }
    }

    @Test
    void aMethodWithoutRecordsMayBeRenamed() {
        try (var context = start(Bank.class)) {
            deleteClass(context);
        }
        try (var context = start(Renamed.class)) {
            assertThat(context.getBean(Renamed.class).charge("a")).isNotNull();
        }
    }

    @Test
    void anotherProfileOrApplicationIsNoRename() {
        try (var context = start(Bank.class)) {
            context.getBean(Bank.class).pay("a");
        }
        try (var context = start(Renamed.class)) {
            deleteClass(context);
        }
        try (var context = start(StepChecksTest.SelfInjected.class, "spring.application.name=other")) {
            assertThat(context.getBean(NativeEngine.class).sources()).containsKey(FIRST_NAME);
        }
    }
}
