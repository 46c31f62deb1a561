// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.jni.NativeEngine;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.boot.Applications;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/** What every broker's listeners must do. The containers give up on a failed message at once, as strict ones do. */
abstract class BrokerCases {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    /** The topic or queue, and the consumer group. */
    final String destination = "test-" + UUID.randomUUID();
    final Effects effects = new Effects();
    @TempDir
    private Path folder;

    @ImportAutoConfiguration(NebisListenerAutoConfiguration.class)
    static class Listeners { }

    /** What the listeners did, and what the application's error handling received. */
    static final class Effects {
        final List<String> done = new CopyOnWriteArrayList<>();
        final List<String> givenUp = new CopyOnWriteArrayList<>();
        final Map<String, Runnable> nextRun = new ConcurrentHashMap<>();

        void handle(String message) {
            Optional.ofNullable(nextRun.remove(message)).ifPresent(Runnable::run);
            done.add(message);
        }
    }

    /** Returns an application that listens with the operation "consume". */
    abstract SpringApplicationBuilder application();

    /** Sends the text as the body, and as the header "id". */
    abstract void send(String... messages);

    /** The number of messages that the broker would deliver to a new consumer. */
    abstract long remaining() throws Exception;

    /** Calls the listener's method directly, as another instance would. */
    abstract void call(ApplicationContext context, String message);

    ConfigurableApplicationContext start(SpringApplicationBuilder application, String... properties) {
        return application.sources(Listeners.class).properties(Applications.CREATE_SCHEMA,
                "destination=" + destination, "nebis.idempotent.duplicate-handler=return",
                "nebis.idempotent.datasources.primary.url=jdbc:sqlite:" + folder.resolve("records.db"))
                .properties(properties)
                .initializers(context -> context.getBeanFactory().registerSingleton("effects", effects)).run();
    }

    static void awaitAnswers(ApplicationContext context, String outcome, int count) {
        String series = "nebis_requests_total{operation=\"consume\",outcome=\"" + outcome + "\"} ";
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(context.getBean(NativeEngine.class).metrics().lines()
                .filter(line -> line.startsWith("nebis_requests_total{operation=\"consume\"")))
                .anyMatch(line -> line.startsWith(series) && Double.parseDouble(line.replace(series, "")) >= count));
    }

    void awaitDone(String... messages) {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(effects.done).containsExactly(messages));
    }

    void leaveUnknown(ApplicationContext context, String message) {
        effects.nextRun.put(message, () -> {
            throw new IllegalStateException("the connection broke");
        });
        assertThatThrownBy(() -> call(context, message)).hasMessage("the connection broke");
    }

    void assertRunsAfterAnotherAttemptFails(SpringApplicationBuilder application) throws Exception {
        try (var context = start(application)) {
            CompletableFuture<Void> started = new CompletableFuture<>();
            CompletableFuture<Void> fail = new CompletableFuture<>();
            effects.nextRun.put("a", () -> {
                started.complete(null);
                fail.join();
                throw new NotExecutedException("try again");
            });
            new Thread(() -> catchThrowable(() -> call(context, "a"))).start();
            started.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            send("a", "b");
            awaitAnswers(context, "in_progress", 2);
            fail.complete(null);
            awaitDone("a", "b");
        }
        assertThat(effects.givenUp).isEmpty();
        await().atMost(PATIENCE).until(() -> remaining() == 0);
    }

    void assertDuplicatesAreAcknowledged(SpringApplicationBuilder application, String outcome, String... properties) {
        try (var context = start(application, properties)) {
            send("a", "a", "b", "a");
            awaitDone("a", "b");
            awaitAnswers(context, outcome, 2);
        }
        assertThat(effects.givenUp).isEmpty();
        await().atMost(PATIENCE).until(() -> remaining() == 0);
    }

    @Test
    void duplicatesInMarkModeAreAcknowledged() {
        assertDuplicatesAreAcknowledged(application(), "duplicate", "nebis.idempotent.mode=mark");
    }

    @Test
    void aMessageInProgressElsewhereIsKept() throws Exception {
        assertRunsAfterAnotherAttemptFails(application());
    }

    @Test
    void anUnknownOutcomeIsKeptUntilItMayRun() throws Exception {
        try (var context = start(application())) {
            leaveUnknown(context, "a");
            send("a");
            awaitAnswers(context, "outcome_unknown", 2);
        }
        await().atMost(PATIENCE).until(() -> remaining() == 1);
        ConfigurableApplicationContext retrying = start(application(), "nebis.idempotent.on-unknown=retry",
                "nebis.idempotent.lock-expire-millis=4000");
        try (retrying) {
            awaitDone("a");
        }
        assertThat(effects.givenUp).isEmpty();
    }

    @Test
    void otherFailuresReachTheApplicationsErrorHandling() {
        try (var context = start(application(), "nebis.listeners.on-unknown=error-handler")) {
            leaveUnknown(context, "unknown");
            effects.nextRun.put("poison", () -> {
                throw new NotExecutedException("cannot be handled");
            });
            send("unknown", "poison", "good");
            awaitDone("good");
            assertThat(effects.givenUp).containsExactly("unknown", "poison");
        }
    }
}
