// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.watch.effects.Effects;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaListenerErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.util.backoff.FixedBackOff;

@Tag("brokers")
class KafkaListenerTest extends AnnotatedBrokerCases {
    private final Map<String, Object> connection = Map.of("bootstrap.servers", Applications.server("KAFKA"));
    private final Admin admin = Admin.create(connection);
    private final KafkaProducer<String, String> producer =
            new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer());
    private int sent;

    @ImportAutoConfiguration(KafkaAutoConfiguration.class)
    static class Kafka { }

    static class NoRetries {
        @Bean
        DefaultErrorHandler errors(Effects effects) {
            return new DefaultErrorHandler((record, failure) -> effects.givenUp.add((String) record.value()),
                    new FixedBackOff(0, 0));
        }
    }

    static class NoRetriesAfterRollback {
        @Bean
        DefaultAfterRollbackProcessor<Object, Object> errors(Effects effects) {
            return new DefaultAfterRollbackProcessor<>(
                    (record, failure) -> effects.givenUp.add((String) record.value()), new FixedBackOff(0, 0));
        }
    }

    static class Listener {
        private final Effects effects;

        Listener(Effects effects) {
            this.effects = effects;
        }

        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume", keyExpression = "#p0")
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class Plain {
        @Autowired
        Effects effects;

        @KafkaListener(topics = "${destination}", errorHandler = "${handler:}")
        @Idempotent(bizType = "consume")
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class Swallowing {
        @Bean
        KafkaListenerErrorHandler swallow(Effects effects) {
            return (message, failure) -> effects.givenUp.add((String) message.getPayload());
        }
    }

    record Paid(int order) { }

    record Refunded(int order) { }

    @KafkaListener(topics = "${destination}", properties = {"spring.json.trusted.packages=io.nebis.spring.listener",
        "value.deserializer=org.springframework.kafka.support.serializer.JsonDeserializer"})
    static class Typed {
        @Autowired
        Effects effects;

        @KafkaHandler
        @Idempotent(bizType = "consume")
        public void on(Record event, Acknowledgment acknowledgment) {
            effects.handle(event.toString());
            acknowledgment.acknowledge();
        }
    }

    static class RetryTopics {
        @Autowired
        Effects effects;

        @Bean
        static SimpleAsyncTaskScheduler scheduler() {
            return new SimpleAsyncTaskScheduler();
        }

        @RetryableTopic(attempts = "2")
        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class ManualListener {
        private final Effects effects;

        ManualListener(Effects effects) {
            this.effects = effects;
        }

        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume", keyFromHeader = "id")
        public void on(ConsumerRecord<String, String> record, Acknowledgment acknowledgment) {
            effects.handle(record.value());
            acknowledgment.acknowledge();
        }
    }

    static class Seeks {
        @Autowired
        Effects effects;

        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(ConsumerRecord<String, String> record, Consumer<?, ?> consumer) {
            try {
                effects.handle(record.value());
            } catch (IllegalStateException failure) {
                consumer.seek(new TopicPartition(record.topic(), record.partition()), record.offset());
            }
        }
    }

    static class SeeksByCallback implements ConsumerSeekAware {
        @Autowired
        Effects effects;
        private ConsumerSeekCallback seeks;

        @Override
        public void registerSeekCallback(ConsumerSeekCallback callback) {
            seeks = callback;
        }

        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(ConsumerRecord<String, String> record) {
            try {
                effects.handle(record.value());
            } catch (IllegalStateException failure) {
                seeks.seek(record.topic(), record.partition(), record.offset());
            }
        }
    }

    @BeforeEach
    void createTopic() throws Exception {
        admin.createTopics(List.of(new NewTopic(destination, 1, (short) 1))).all().get();
    }

    @AfterEach
    void disconnect() {
        producer.close();
        admin.close();
    }

    private SpringApplicationBuilder with(Class<?>... beans) {
        return Applications.builder(beans).sources(Kafka.class).properties("logging.level.org.apache.kafka=warn",
                "spring.kafka.bootstrap-servers=" + Applications.server("KAFKA"),
                "spring.kafka.consumer.fetch-max-wait=20ms", "spring.kafka.listener.poll-timeout=100ms",
                "spring.kafka.consumer.group-id=" + destination, "spring.kafka.consumer.auto-offset-reset=earliest");
    }

    @Override
    SpringApplicationBuilder application() {
        return with(Listener.class, NoRetries.class);
    }

    @Override
    void send(String... messages) {
        Arrays.stream(messages).forEach(message -> publish(message, "id", message));
    }

    @Override
    void publish(String body, String... headers) {
        publishTo(0, body, headers);
    }

    private void publishTo(int partition, String body, String... headers) {
        ProducerRecord<String, String> record = new ProducerRecord<>(destination, partition, null, body);
        for (int i = 0; i < headers.length; i += 2) {
            record.headers().add(headers[i], headers[i + 1].getBytes(StandardCharsets.ISO_8859_1));
        }
        assertDoesNotThrow(() -> producer.send(record).get());
        sent++;
    }

    @Override
    SpringApplicationBuilder plainApplication() {
        return with(Plain.class);
    }

    @Override
    SpringApplicationBuilder listening(Class<?>... beans) {
        return with(beans);
    }

    @Override
    long remaining() throws Exception {
        return sent - admin.listConsumerGroupOffsets(destination).partitionsToOffsetAndMetadata().get().values()
                .stream().mapToLong(OffsetAndMetadata::offset).sum();
    }

    @Override
    void call(ApplicationContext context, String message) {
        context.getBeanProvider(Listener.class).ifAvailable(listener -> listener.on(message));
        context.getBeanProvider(Plain.class).ifAvailable(listener -> listener.on(message));
    }

    @Test
    void duplicatesAtOtherOffsetsAreAcknowledgedInManualMode() {
        assertDuplicatesAreAcknowledged(with(ManualListener.class, NoRetries.class), "replayed",
                "spring.kafka.listener.ack-mode=manual");
    }

    @ParameterizedTest
    @ValueSource(classes = {Seeks.class, SeeksByCallback.class})
    void aSeekBackAfterAPossibleEffectIsParkedUntilItIsSettled(Class<?> listener) throws Exception {
        failOnce("a");
        try (var context = start(with(listener))) {
            send("a");
            operate("records settle --did-not-happen " + awaitParked("outcome-unknown").get(0));
            awaitDone("a");
            assertThat(context.isRunning()).isTrue();
        }
    }

    @Test
    void theDefaultErrorHandlerKeepsAMessageInProgress() throws Exception {
        assertRunsAfterAnotherAttemptFails(with(Listener.class));
    }

    @Test
    void aTransactionalContainerKeepsAMessageInProgress() throws Exception {
        assertRunsAfterAnotherAttemptFails(with(Listener.class, NoRetriesAfterRollback.class)
                .properties("spring.kafka.producer.transaction-id-prefix=" + destination));
    }

    @Test
    void onlyBadRecordsAreParked() throws Exception {
        try (var context = start(plainApplication())) {
            assertParksOnlyBadMessages(context);
            assertThat(effects.done).startsWith("a", "b", "c");
        }
    }

    @Test
    @Tag("long")
    void aTransactionalContainerParksOnlyBadRecords() throws Exception {
        try (var context = start(plainApplication(),
                "spring.kafka.producer.transaction-id-prefix=" + destination)) {
            assertParksOnlyBadMessages(context);
        }
    }

    @Test
    void aFailingRecordHoldsBackOnlyItsPartition() throws Exception {
        admin.createPartitions(Map.of(destination, NewPartitions.increaseTo(2))).all().get();
        effects.everyRun = message -> {
            if ("a".equals(message) && !effects.done.contains("other")) {
                throw new NotExecutedException("not yet");
            }
        };
        publishTo(1, "a");
        publishTo(1, "b");
        publishTo(1, "b");
        try (var context = start(plainApplication(),
                "nebis.idempotent.brokers.kafka.retry.max-attempts=1000")) {
            await().atMost(PATIENCE).until(() -> context.getBean(NativeEngine.class).health().contains("paused"));
            publish("other");
            awaitDone("other", "a", "b", "b");
        }
    }

    @Test
    void keysInHeadersAreComparedByTheirBytes() throws Exception {
        try (var context = start(with(ManualListener.class), "spring.kafka.listener.ack-mode=manual")) {
            for (long id : new long[] {9, 10, 13, 32, 266, 288, 10}) {
                publish("x", "id", new String(ByteBuffer.allocate(8).putLong(id).array(), StandardCharsets.ISO_8859_1));
            }
            publish("y", "id", "a");
            publish("y", "id", "a ");
            awaitParked("mismatch");
            awaitAnswers(context, "replayed", 1);
            awaitDone("x", "x", "x", "x", "x", "x", "y");
        }
        assertThat(remaining()).isZero();
    }

    @Test
    void aParkedRecordKeepsItsBytesAndSurvivesARestart() throws Exception {
        String[] settings = {"spring.kafka.listener.ack-mode=manual"};
        String body = "{ \"order\": 17 }";
        loseReplyOf("Paid[order=17]");
        publish(body, "id", "1", "__TypeId__", Paid.class.getName());
        publish(body, "id", "1", "__TypeId__", Refunded.class.getName());
        try (var context = start(with(Typed.class), settings);
                var reader = new KafkaConsumer<>(connection, new StringDeserializer(), new StringDeserializer())) {
            awaitAnswers(context, "mismatch", 1);
            awaitParked("outcome-unknown", "mismatch");
            reader.assign(List.of(new TopicPartition(destination + "." + destination + ".dead-letter", 0)));
            reader.seekToBeginning(reader.assignment());
            var copy = reader.poll(PATIENCE).iterator().next();
            assertThat(copy.value()).isEqualTo(body);
            assertThat(copy.headers().lastHeader("nebis-position").value()).asString().isEqualTo(destination + "/0@0");
        }
        operate("records settle --did-not-happen " + awaitParked("outcome-unknown", "mismatch").get(0));
        try (var context = start(with(Typed.class), settings)) {
            awaitAnswers(context, "fresh", 1);
            awaitParked("mismatch");
            awaitDone("Paid[order=17]");
        }
    }

    @Test
    void anAnnotationsErrorHandlerDoesNotGetWaitingRecords() {
        try (var context = start(with(Plain.class, Swallowing.class), "handler=swallow")) {
            startOutage(context);
            send("a", "b", "c", "d");
            awaitDone("c", "d");
            assertThat(effects.givenUp).containsExactly("a", "b");
        }
    }

    @Test
    @Tag("long")
    void aRecordFromARetryTopicIsTheSameMessage() {
        try (var context = start(with(RetryTopics.class))) {
            effects.nextRun.put("a", () -> {
                throw new NotExecutedException("try again");
            });
            send("a");
            awaitDone("a");
            send("a");
            awaitAnswers(context, "replayed", 1);
        }
    }

    @Test
    void aRewindDoesNotRunExpiredRecordsAgain() throws Throwable {
        assertRewindDoesNotRunAgain(() -> await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() ->
                admin.alterConsumerGroupOffsets(destination,
                        Map.of(new TopicPartition(destination, 0), new OffsetAndMetadata(0))).all().get()));
    }
}
