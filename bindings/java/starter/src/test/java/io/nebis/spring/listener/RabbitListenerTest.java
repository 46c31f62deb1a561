// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.listener.RabbitBeans.CallsService;
import io.nebis.spring.listener.RabbitBeans.Compressed;
import io.nebis.spring.listener.RabbitBeans.InSteps;
import io.nebis.spring.listener.RabbitBeans.Listener;
import io.nebis.spring.listener.RabbitBeans.ManualListener;
import io.nebis.spring.listener.RabbitBeans.OneCommit;
import io.nebis.spring.listener.RabbitBeans.Plain;
import io.nebis.spring.listener.RabbitBeans.Rabbit;
import io.nebis.spring.listener.RabbitBeans.Rejecting;
import io.nebis.spring.listener.RabbitBeans.Service;
import io.nebis.spring.listener.RabbitBeans.Steps;
import io.nebis.spring.listener.RabbitBeans.Transactions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageBuilder;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.core.MessagePropertiesBuilder;
import org.springframework.amqp.rabbit.batch.SimpleBatchingStrategy;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.support.postprocessor.GZipPostProcessor;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;

@Tag("brokers")
class RabbitListenerTest extends AnnotatedBrokerCases {
    private final String address = "amqp://admin:admin-secret@" + Applications.server("RABBITMQ");
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void createQueue() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(address);
        connection = factory.newConnection();
        channel = connection.createChannel();
        declare(hasDeliveryLimit() ? "quorum" : "classic");
    }

    private void declare(String type) throws IOException {
        channel.queueDelete(destination);
        channel.queueDeclare(destination, true, false, false, Map.of("x-queue-type", type));
    }

    /** RabbitMQ 4 gives quorum queues one. */
    private boolean hasDeliveryLimit() {
        return !connection.getServerProperties().get("version").toString().startsWith("3.");
    }

    private GetResponse take(String queue) {
        return await().atMost(PATIENCE).pollDelay(Duration.ZERO)
                .until(() -> channel.basicGet(queue, false), Objects::nonNull);
    }

    private void sendNearDeliveryLimit(String message) throws IOException {
        declare("quorum");
        send(message);
        for (int delivery = 0; delivery < 15; delivery++) {
            redeliver();
        }
    }

    private static void evaluate(String erlang) throws Exception {
        Path control = Path.of(Applications.server("RABBITMQ_CA")).resolveSibling("ctl");
        assertThat(new ProcessBuilder(control.toString(), "-q", "eval", erlang).start().waitFor()).isZero();
    }

    @AfterEach
    void disconnect() throws IOException {
        connection.close();
    }

    private SpringApplicationBuilder with(Class<?> listener) {
        return Applications.builder(listener, Rabbit.class).properties("spring.rabbitmq.addresses=" + address,
                "spring.rabbitmq.listener.simple.default-requeue-rejected=false",
                "spring.rabbitmq.listener.simple.retry.enabled=true",
                "spring.rabbitmq.listener.simple.retry.max-retries=0");
    }

    @Override
    SpringApplicationBuilder application() {
        return with(Listener.class);
    }

    @Override
    void send(String... messages) {
        Arrays.stream(messages).forEach(message -> publish(message, "id", message));
    }

    @Override
    void publish(String body, String... headers) {
        Map<String, Object> table = new HashMap<>();
        for (int i = 0; i < headers.length; i += 2) {
            table.put(headers[i], headers[i + 1]);
        }
        publishTo("", destination, new AMQP.BasicProperties.Builder().headers(table), body);
    }

    private void publishTo(String exchange, String key, AMQP.BasicProperties.Builder properties, String body) {
        assertDoesNotThrow(() -> channel.basicPublish(exchange, key, properties.contentType("text/plain").build(),
                body.getBytes(StandardCharsets.UTF_8)));
    }

    @Override
    void redeliver() throws IOException {
        channel.basicReject(take(destination).getEnvelope().getDeliveryTag(), true);
    }

    @Override
    SpringApplicationBuilder plainApplication() {
        return listening(Plain.class);
    }

    @Override
    SpringApplicationBuilder listening(Class<?>... beans) {
        return Applications.builder(beans).sources(Rabbit.class).properties("spring.rabbitmq.addresses=" + address);
    }

    @Override
    long remaining() throws IOException {
        // Unacknowledged messages return to the queue when their consumer has gone.
        AMQP.Queue.DeclareOk queue = channel.queueDeclarePassive(destination);
        return queue.getConsumerCount() == 0 ? queue.getMessageCount() : -1;
    }

    @Override
    void call(ApplicationContext context, String message) {
        context.getBeanProvider(Listener.class).ifAvailable(listener -> listener.on(message));
        context.getBeanProvider(Plain.class).ifAvailable(listener -> listener.on(message));
    }

    @Test
    void aListenerWithClaimInsideRunsEachMessageOnce() {
        String url = Applications.newPostgresDatabase();
        effects.nextRun.put("a", () -> {
            throw new IllegalStateException("rolls back");
        });
        try (var context = start(with(OneCommit.class).sources(Transactions.class), "spring.datasource.url=" + url,
                "spring.datasource.username=app", "spring.datasource.password=app-secret",
                "nebis.idempotent.datasources.primary.url=" + url, "nebis.idempotent.datasources.primary.username=app",
                "nebis.idempotent.datasources.primary.password=app-secret")) {
            send("a", "a", "a", "b");
            awaitDoneInAnyOrder("a", "b");
            awaitAnswers(context, "replayed", 1);
            assertThat(effects.givenUp).containsExactly("a");
        }
    }

    @Test
    void duplicatesAreAcknowledged() {
        assertDuplicatesAreAcknowledged(application(), "replayed");
    }

    @Test
    void duplicatesAreAcknowledgedInManualMode() {
        assertDuplicatesAreAcknowledged(with(ManualListener.class), "replayed",
                "spring.rabbitmq.listener.simple.prefetch=1");
    }

    @Test
    void aMessageWithAnUnknownOutcomeLetsOthersPass() {
        try (var context = start(application(), HOLD)) {
            leaveUnknown(context, "a");
            send("a", "b");
            awaitDone("b");
            awaitAnswers(context, "outcome_unknown", 2);
        }
        await().atMost(PATIENCE).until(() -> remaining() == 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRejectedMessageRunsWhenItsRetryQueueReturnsIt(boolean withNebis) throws Exception {
        String retry = destination + ".retry";
        channel.queueDelete(destination);
        channel.queueDeclare(destination, true, false, false,
                Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", retry));
        channel.queueDeclare(retry, true, false, false,
                Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", destination));
        failOnce("a");
        try (var context = startWithDatabase(Rejecting.class, "nebis.idempotent.enabled=" + withNebis)) {
            send("a");
            awaitDone("a");
            assertThat(context.isRunning()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEqualMessageThatWasPrefetchedBeforeIsNotDropped(boolean withNebis) throws Exception {
        publish("no id");
        publish("no id");
        take(destination);
        channel.basicNack(take(destination).getEnvelope().getDeliveryTag(), true, true);
        try (var context = start(plainApplication(), "nebis.idempotent.enabled=" + withNebis)) {
            if (withNebis) {
                awaitParked("maybe-duplicate");
                assertThat(nebis("parked", "resend", "--all", "--yes", "--reason", "test"))
                        .contains("failed", "publish it again with an id");
                awaitAnswers(context, "fresh", 1);
                awaitDone("no id");
            } else {
                awaitDone("no id", "no id");
            }
        }
    }

    @Test
    void aDirectContainerKeepsAMessageInProgress() throws Exception {
        assertRunsAfterAnotherAttemptFails(application().properties("spring.rabbitmq.listener.type=direct",
                "spring.rabbitmq.listener.direct.default-requeue-rejected=false"));
    }

    @Test
    void onlyBadMessagesAreParked() throws Exception {
        jdbcUrl = "jdbc:postgresql://" + Applications.server("POSTGRES") + "/postgres?user=app&password=app-secret";
        try (var context = start(plainApplication())) {
            assertParksOnlyBadMessages(context);
            assertThat(channel.messageCount(destination + ".dead-letter")).isZero();
        }
    }

    @Test
    void aMessageWithStepsResumesAndIsParkedOnlyForAnUnknownStep() throws Exception {
        effects.nextRun.put("b", () -> {
            throw new NotExecutedException("the bank is closed");
        });
        loseReplyOf("c");
        try (var context = start(Applications.builder(InSteps.class, Steps.class, Rabbit.class)
                .properties("spring.rabbitmq.addresses=" + address))) {
            send("a b c d");
            awaitParked("outcome-unknown");
            awaitDone("a", "b");
            operate("records settle --operation consume.handle --happened --body null --confirm 1");
            awaitDone("a", "b", "d");
            awaitAnswers(context, "fresh", 3);
        }
    }

    @Test
    void equalMessagesOfTwoVirtualHostsBothRun() throws Exception {
        String queue = destination + "-shared";
        for (String host : List.of("%2F", "tenant")) {
            String url = "amqp://admin:admin-secret@" + Applications.server("RABBITMQ") + "/" + host;
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(url);
            try (Connection link = factory.newConnection(); Channel sender = link.createChannel()) {
                sender.queueDeclare(queue, true, false, false, null);
                var properties = new AMQP.BasicProperties.Builder().messageId("1").contentType("text/plain").build();
                sender.basicPublish("", queue, properties, new byte[] {'a'});
                sender.basicPublish("", queue, properties, new byte[] {'a'});
            }
            try (var context = start(plainApplication(), "destination=" + queue,
                    "spring.rabbitmq.addresses=" + url.replace("/%2F", ""))) {
                awaitAnswers(context, "replayed", 1);
            }
        }
        assertThat(effects.done).containsExactly("a", "a");
    }

    @Test
    void theRoutingKeyCountsAndARetryQueueDoesNot() throws Exception {
        String retry = destination + ".retry";
        channel.exchangeDeclare(destination, "fanout");
        channel.queueDeclare(retry, true, false, false,
                Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", destination));
        channel.queueBind(destination, destination, "");
        channel.queueBind(retry, destination, "");
        var properties = new AMQP.BasicProperties.Builder().messageId("order-17");
        try (var context = start(plainApplication())) {
            publishTo(destination, "paid", properties, "17");
            awaitAnswers(context, "replayed", 1);
            channel.queueUnbind(retry, destination, "");
            publishTo(destination, "refunded", properties, "17");
            publish("no id");
            publish("no id");
            awaitParked("mismatch", "maybe-duplicate");
            awaitDone("17", "no id");
        }
    }

    @Test
    void aParkedCopyIsTheMessageAsItWasSent() throws Exception {
        MessageProperties properties = MessagePropertiesBuilder.newInstance().setContentType("text/plain")
                .setMessageId("1").setReplyTo("replies").setExpiration("600000").setHeader("table", Map.of("n", 1))
                .build();
        Message sent = new GZipPostProcessor().postProcessMessage(new Message(new byte[] {'a'}, properties));
        loseReplyOf("a");
        try (var context = start(plainApplication().sources(Compressed.class))) {
            context.getBean(RabbitTemplate.class).send(destination, sent);
            awaitParked("outcome-unknown");
        }
        String deadLetter = destination + ".dead-letter";
        GetResponse copy = take(deadLetter);
        assertThat(copy.getBody()).isEqualTo(sent.getBody());
        assertThat(copy.getProps()).extracting("replyTo", "contentEncoding", "expiration")
                .containsExactly("replies", "gzip", null);
        Map<String, Object> headers = new HashMap<>(copy.getProps().getHeaders());
        assertThat(headers).containsEntry("table", Map.of("n", 1));

        // A crash before the acknowledgement leaves a second copy, which the store does not list.
        headers.put("nebis-parked-id", "0123456789abcdef");
        channel.basicReject(copy.getEnvelope().getDeliveryTag(), true);
        channel.basicPublish("", deadLetter, copy.getProps().builder().headers(headers).build(), copy.getBody());
        await().atMost(PATIENCE).until(() -> channel.messageCount(deadLetter) == 2);
        operate("records settle --did-not-happen " + headers.get("nebis-record"));
        try (var context = start(plainApplication().sources(Compressed.class))) {
            awaitAnswers(context, "replayed", 1);
            awaitDone("a");
        }
        assertThat(channel.messageCount(deadLetter)).isZero();
    }

    @Test
    void theMessagesOfAProducersBatchAllRun() {
        SimpleBatchingStrategy batches = new SimpleBatchingStrategy(2, 1000, 1000);
        Message message = MessageBuilder.withBody(new byte[] {'a'}).setContentType("text/plain").setMessageId("1")
                .build();
        batches.addToBatch("", destination, message);
        Message batch = batches.addToBatch("", destination, message).message();
        try (var context = start(plainApplication())) {
            context.getBean(RabbitTemplate.class).send(destination, batch);
            context.getBean(RabbitTemplate.class).send(destination, batch);
            awaitAnswers(context, "replayed", 2);
            awaitDone("a", "a");
        }
    }

    @Test
    @Tag("long")
    void aHeldMessageIsParkedBeforeTheDeliveryLimit() throws Exception {
        sendNearDeliveryLimit("a");
        loseReplyOf("a");
        try (var context = start(application(), HOLD)) {
            if (hasDeliveryLimit()) {
                operate("records settle --did-not-happen " + awaitParked("outcome-unknown").get(0));
                operate("parked resend --all");
                awaitDone("a");
            } else {
                awaitAnswers(context, "outcome_unknown", 3);
                awaitParked();
            }
        }
    }

    @Test
    @Tag("long")
    @ExtendWith(OutputCaptureExtension.class)
    void aMessageForAProtectedServiceIsNotDropped(CapturedOutput log) throws Exception {
        sendNearDeliveryLimit("a");
        channel.queueDeclare(destination + ".dead-letter", true, false, false, null);
        try (var context = start(with(CallsService.class).sources(Service.class), HOLD)) {
            awaitAnswers(context, "outcome_unknown", 1);
            // The listener does not run again while the outcome is unknown, so only the container logs each delivery.
            await().atMost(PATIENCE).until(() -> hasDeliveryLimit()
                    || log.getAll().lines().filter(line -> line.contains("message listener failed")).count() >= 3);
        }
        assertThat(take(destination + (hasDeliveryLimit() ? ".dead-letter" : "")).getBody()).asString().isEqualTo("a");
    }

    @Test
    @Tag("long")
    void aTimeoutLowersThePrefetch() throws Exception {
        declare("quorum");
        String[] messages = IntStream.range(0, 250).mapToObj(Integer::toString).toArray(String[]::new);
        effects.everyRun = message -> assertDoesNotThrow(() -> Thread.sleep(100));
        send(messages);
        evaluate("application:set_env([{rabbit, [{consumer_timeout, 1000}, {channel_tick_interval, 100}]}]).");
        try (var context = start(plainApplication())) {
            await().atMost(PATIENCE.multipliedBy(3)).until(() -> effects.done.size() >= messages.length);
            awaitDoneInAnyOrder(messages);
            awaitParked();
            assertThat(context.getBean(RabbitListenerEndpointRegistry.class).getListenerContainers())
                    .extracting("prefetchCount", Integer.class).allMatch(prefetch -> prefetch < 10);
        } finally {
            evaluate("application:unset_env(rabbit, consumer_timeout).");
        }
    }
}
