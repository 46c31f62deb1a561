// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.listener.delivery.Subscriptions;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** What every broker's listeners must do. The containers give up on a failed message at once, as strict ones do. */
abstract class BrokerCases {
    static final Duration PATIENCE = Duration.ofSeconds(60);
    /** A message whose outcome is unknown waits in place. */
    static final String HOLD = "nebis.listeners.on-unknown=hold";

    /** The topic or queue, and the consumer group. */
    final String destination = "test-" + UUID.randomUUID();
    final Effects effects = new Effects();
    @TempDir
    private Path folder;
    /** If it is set, the records are in this database, which the engine reaches with JDBC. */
    String jdbcUrl;

    @ImportAutoConfiguration(NebisListenerAutoConfiguration.class)
    static class Listeners { }

    /** What the listeners did, and what the application's error handling received. */
    static final class Effects {
        final List<String> done = new CopyOnWriteArrayList<>();
        final List<String> givenUp = new CopyOnWriteArrayList<>();
        final Map<String, Runnable> nextRun = new ConcurrentHashMap<>();
        volatile Consumer<String> everyRun = message -> { };

        void handle(String message) {
            everyRun.accept(message);
            Optional.ofNullable(nextRun.remove(message)).ifPresent(Runnable::run);
            done.add(message);
        }
    }

    /** Returns an application that listens with the operation "consume". */
    abstract SpringApplicationBuilder application();

    /** Sends the text as the body, and as the header "id". */
    abstract void send(String... messages);

    /** Returns an application whose listener names no key, and has no error handling of its own. */
    abstract SpringApplicationBuilder plainApplication();

    /** Sends a message with these names and values of headers. */
    abstract void publish(String body, String... headers);

    /** Marks the waiting message as redelivered, if the broker has such a mark. */
    void redeliver() throws Exception { }

    /** Returns whether a failed message goes back to the broker, even in the plain application. */
    boolean brokerRetries() {
        return false;
    }

    /** Sends messages that fail once. A broker that retries gives up at once here, so they are sent again. */
    private void sendFailing(String... messages) {
        send(messages);
        if (brokerRetries()) {
            await().atMost(PATIENCE).until(() -> effects.givenUp.size() == messages.length);
            send(messages);
        }
    }

    /** The number of messages that the broker would deliver to a new consumer. */
    abstract long remaining() throws Exception;

    /** Calls the listener's method directly, as another instance would. */
    abstract void call(ApplicationContext context, String message);

    ConfigurableApplicationContext start(SpringApplicationBuilder application, String... properties) {
        for (String broker : List.of("kafka", "rabbitmq", "rocketmq")) {
            application.properties("nebis.idempotent.brokers." + broker + ".retry.min-delay-millis=10",
                    "nebis.idempotent.brokers." + broker + ".retry.max-delay-millis=40");
        }
        return application.sources(Listeners.class).properties(Applications.CREATE_SCHEMA,
                "destination=" + destination, "nebis.idempotent.duplicate-handler=return",
                "nebis.connections=application", "spring.datasource.url=" + recordsUrl())
                .properties(properties)
                .initializers(context -> context.getBeanFactory().registerSingleton("effects", effects)).run();
    }

    String recordsUrl() {
        return jdbcUrl != null ? jdbcUrl : "jdbc:sqlite:" + folder.resolve("records.db");
    }

    static void awaitAnswers(ApplicationContext context, String outcome, int count) {
        String series = "nebis_requests_total{operation=\"consume\",outcome=\"" + outcome + "\"} ";
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(context.getBean(NativeEngine.class).metrics().lines()
                .filter(line -> line.startsWith("nebis_requests_total{operation=\"consume\"")))
                .anyMatch(line -> line.startsWith(series) && Double.parseDouble(line.replace(series, "")) >= count));
    }

    /** Runs the command-line program on the application's store, and returns its output. */
    String nebis(String... arguments) throws Exception {
        Path config = Files.writeString(folder.resolve("nebis.yaml"), "nebis: {idempotent: {datasources: {primary: "
                + "{url: '" + recordsUrl() + "'}}}}");
        List<String> command = new ArrayList<>(List.of(System.getProperty("nebis.program")));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--config", config.toString()));
        Path errors = folder.resolve("errors.txt");
        Process program = new ProcessBuilder(command).redirectError(errors.toFile()).start();
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return program.waitFor() == 0 ? output : "failed: " + output + Files.readString(errors);
    }

    /** Waits until messages with exactly these reasons are parked, and returns the ids of their records. */
    List<String> awaitParked(String... reasons) throws Exception {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(parked("reason")).containsExactlyInAnyOrder(reasons));
        return parked("record_id");
    }

    private List<String> parked(String field) throws Exception {
        String listed = nebis("parked", "list", "--json");
        assertThat(listed).doesNotStartWith("failed");
        return Pattern.compile("\"" + field + "\":\"(.*?)\"").matcher(listed).results().map(one -> one.group(1))
                .toList();
    }

    /** Runs a command that changes something, and asserts that it succeeds. */
    void operate(String command) throws Exception {
        assertThat(nebis((command + " --yes --reason test").split(" "))).doesNotStartWith("failed");
    }

    void loseReplyOf(String message) {
        effects.nextRun.put(message, () -> {
            throw new OutcomeUnknownException("the connection broke");
        });
    }

    void awaitDoneInAnyOrder(String... messages) {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(effects.done).containsExactlyInAnyOrder(messages));
    }

    /** Makes the next twelve runs fail. Returns the health and the metrics at the last of them. */
    CompletableFuture<String> startOutage(ApplicationContext context) {
        NativeEngine engine = context.getBean(NativeEngine.class);
        CompletableFuture<String> state = new CompletableFuture<>();
        AtomicInteger failures = new AtomicInteger();
        effects.everyRun = message -> {
            if (!state.isDone()) {
                if (failures.incrementAndGet() == 12) {
                    state.complete(engine.health() + engine.metrics());
                }
                throw new NotExecutedException("the ledger is unavailable");
            }
        };
        return state;
    }

    /** For containers whose default error handling would drop a message, or repeat it without end. */
    void assertParksOnlyBadMessages(ApplicationContext context) throws Exception {
        startOutage(context);
        send("a", "b", "c");
        awaitDoneInAnyOrder("a", "b", "c");
        effects.everyRun = message -> {
            if ("poison".equals(message)) {
                throw new NotExecutedException("cannot be handled");
            } else if ("refused".equals(message)) {
                throw new RejectedException("no such order");
            }
        };
        publish("a", "id", "a", "eventType", "refunded");
        send("refused", "poison", "d");
        awaitParked("mismatch", "rejected", "poison");
        effects.everyRun = message -> { };
        operate("parked resend --parked-as poison");
        awaitDoneInAnyOrder("a", "b", "c", "d", "poison");
        operate("parked discard --all");
        awaitParked();
    }

    void assertRewindDoesNotRunAgain(Executable rewind) throws Throwable {
        String[] settings = {"nebis.idempotent.record-expire-millis=1000"};
        try (var context = start(plainApplication(), settings)) {
            send("a");
            awaitAnswers(context, "fresh", 1);
        }
        send("backlog");
        rewind.execute();
        Thread.sleep(1000); // at least the retention
        try (var context = start(plainApplication(), settings)) {
            awaitParked("expired");
            awaitAnswers(context, "fresh", 1);
            assertThat(nebis("parked", "resend", "--all", "--yes", "--reason", "test")).contains("failed", "expired");
            awaitDone("a", "backlog");
            operate("parked resend --all --force");
            awaitDone("a", "backlog", "a");
        }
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
    void anExternalListenerParksAFailureUnlessNothingHappened() throws Exception {
        effects.nextRun.put("lost", () -> Integer.parseInt("fails"));
        effects.nextRun.put("busy", () -> {
            throw new NotExecutedException("the bank is closed");
        });
        try (var context = start(plainApplication())) {
            sendFailing("lost", "busy");
            awaitParked("outcome-unknown");
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(effects.done).containsExactly("busy"));
            assertThat(context.isRunning()).isTrue();
        }
    }

    @Test
    void aDatabaseListenerRunsAgainUnlessItHasCommitted() throws Exception {
        DataSource database = new DriverManagerDataSource(
                "jdbc:postgresql://" + Applications.server("POSTGRES") + "/postgres", "app", "app-secret");
        String table = "t" + UUID.randomUUID().toString().substring(0, 8);
        new JdbcTemplate(database).execute("CREATE TABLE " + table + " (id INT)");
        try (var context = start(plainApplication().initializers(starting -> ((GenericApplicationContext) starting)
                        .registerBean(DataSource.class, () -> database)),
                "nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none",
                "nebis.connections=native",
                "nebis.idempotent.datasources.primary.url=" + recordsUrl())) {
            JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
            effects.nextRun.put("slow", () -> {
                throw new UncheckedIOException(new SocketTimeoutException("a price could not be read"));
            });
            effects.nextRun.put("half", () -> {
                jdbc.update("INSERT INTO " + table + " VALUES (1)");
                throw new IllegalStateException("a bug");
            });
            sendFailing("half", "slow");
            if (brokerRetries()) {
                awaitAnswers(context, "replayed", 1);
            } else {
                awaitParked("rejected");
            }
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(effects.done).containsExactly("slow"));
        }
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
        try (var context = start(application(), HOLD)) {
            leaveUnknown(context, "a");
            send("a");
            awaitAnswers(context, "outcome_unknown", 2);
        }
        await().atMost(PATIENCE).until(() -> remaining() == 1);
        ConfigurableApplicationContext retrying = start(application(), HOLD,
                "nebis.idempotent.on-unknown=retry", "nebis.idempotent.lock-expire-millis=4000");
        try (retrying) {
            awaitDone("a");
        }
        assertThat(effects.givenUp).isEmpty();
    }

    @Test
    void otherFailuresReachTheApplicationsErrorHandling() {
        try (var context = start(application(), "nebis.listeners.on-unknown=error-handler",
                "nebis.listeners.pause-on-outage=false")) {
            leaveUnknown(context, "unknown");
            effects.nextRun.put("poison", () -> {
                throw new NotExecutedException("cannot be handled");
            });
            send("unknown", "poison", "good");
            awaitDone("good");
            assertThat(effects.givenUp).containsExactly("unknown", "poison");
        }
    }

    @Test
    void anOutagePausesTheListener() throws Exception {
        try (var context = start(application())) {
            CompletableFuture<String> state = startOutage(context);
            send("a", "b", "c", "d", "e");
            awaitDoneInAnyOrder("c", "d", "e");
            assertThat(effects.givenUp).containsExactly("a", "b");
            assertThat(state.get()).contains("\"paused\":[\"consume\"]",
                    "nebis_consumers_paused{operation=\"consume\"} 1");
            assertThat(context.getBean(NativeEngine.class).health()).doesNotContain("paused");
        }
    }

    @Test
    void anotherTypeIsNotADuplicate() throws Exception {
        try (var context = start(application())) {
            publish("a", "eventType", "paid");
            publish("a", "eventType", "paid", "traceparent", "another");
            publish("a", "eventType", "refunded");
            send("b");
            awaitDone("a", "b");
            assertThat(effects.givenUp).isEqualTo(brokerRetries() ? List.of() : List.of("a"));
            awaitParked(brokerRetries() ? new String[] {"mismatch"} : new String[0]);
            call(context, "a");
            awaitDone("a", "b");
        }
    }

    @Test
    void settledMessagesAreTakenUp() throws Exception {
        try (var context = start(plainApplication())) {
            loseReplyOf("a");
            send("a");
            String first = awaitParked("outcome-unknown").get(0);
            loseReplyOf("b");
            send("b", "c");
            awaitAnswers(context, "fresh", 1);
            List<String> both = awaitParked("outcome-unknown", "outcome-unknown");
            awaitDone("c");
            operate("records settle --did-not-happen " + both.get(1 - both.indexOf(first)));
            awaitParked("outcome-unknown");
            operate("records settle --happened " + first);
            awaitParked();
            awaitDone("c", "b");
        }
        await().atMost(PATIENCE).until(() -> remaining() == 0);
    }

    @Test
    void aRedeliveryDoesNotRunIfItsRecordIsUnderTheOldKeyOfItsContent() throws Exception {
        jdbcUrl = Applications.databaseWithOldRecords();
        send("released");
        redeliver();
        try (var context = start(plainApplication())) {
            send("new");
            awaitAnswers(context, "replayed", 1);
            awaitDone("new");
        }
        await().atMost(PATIENCE).until(() -> remaining() == 0);
    }

    @Test
    void idsAreKeys() {
        String event = "{\"specversion\":\"1.0\",\"id\":\"1\",\"source\":\"/shop\",\"type\":\"paid\"}";
        try (var context = start(plainApplication())) {
            for (int copy = 0; copy < 2; copy++) {
                publish("x", "message-id", "1");
                publish("x", "Idempotency-Key", "2");
                publish("x", "Idempotency-Key", "2 ");
                publish("x", "ce_id", "1", "ce_source", "/bank");
                publish("x", "id", "3", "task", "add", "retries", "0");
                publish("x", "id", "3", "task", "add", "retries", "1");
                publish(event);
            }
            send("last");
            awaitDone("x", "x", "x", "x", "x", "x", event, "last");
            awaitAnswers(context, "replayed", 7);
        }
    }

    /** The first method outlasts the time after which the containers would interrupt it. */
    @Test
    @Tag("long")
    void aStopFinishesASlowMethod() throws Exception {
        assertStopStartsNoMethod(7000);
    }

    @Test
    void noMethodStartsAfterAStop() throws Exception {
        assertStopStartsNoMethod(0);
    }

    private void assertStopStartsNoMethod(long millis) throws Exception {
        CompletableFuture<Subscriptions> opened = new CompletableFuture<>();
        effects.nextRun.put("a", () -> await().atMost(PATIENCE).pollDelay(Duration.ofMillis(millis))
                .until(opened.join()::isClosing));
        send("a", "b", "c");
        try (var context = start(application())) {
            opened.complete(context.getBean(Subscriptions.class));
            await().atMost(PATIENCE).until(effects.nextRun::isEmpty);
        }
        assertThat(effects.done).containsExactly("a");
        assertThat(effects.givenUp).isEmpty();
        await().atMost(PATIENCE).until(() -> remaining() >= 2);
    }

    @Test
    @Tag("long")
    void aMessageWhoseFifthAttemptHadNoEndIsParked() throws Exception {
        try (var context = start(application())) {
            for (int attempt = 1; attempt < 5; attempt++) {
                effects.nextRun.put("a", () -> {
                    throw new NotExecutedException("try again");
                });
                assertThatThrownBy(() -> call(context, "a")).hasMessage("try again");
            }
            leaveUnknown(context, "a");
        }
        send("a");
        redeliver();
        try (var context = start(application(), "nebis.idempotent.on-unknown=retry")) {
            send("b");
            awaitParked("poison");
            awaitAnswers(context, "fresh", 1);
            awaitDone("b");
        }
    }
}
