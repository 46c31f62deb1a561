// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.backoff.FixedBackOff;

@Tag("brokers")
class KafkaListenerTest extends BrokerCases {
    private final Map<String, Object> connection = Map.of("bootstrap.servers", Applications.server("KAFKA"));
    private final Admin admin = Admin.create(connection);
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

    @BeforeEach
    void createTopic() throws Exception {
        admin.createTopics(List.of(new NewTopic(destination, 1, (short) 1))).all().get();
    }

    @AfterEach
    void disconnect() {
        admin.close();
    }

    private SpringApplicationBuilder with(Class<?>... beans) {
        return Applications.builder(beans).sources(Kafka.class).properties("logging.level.org.apache.kafka=warn",
                "spring.kafka.bootstrap-servers=" + Applications.server("KAFKA"),
                "spring.kafka.consumer.group-id=" + destination, "spring.kafka.consumer.auto-offset-reset=earliest");
    }

    @Override
    SpringApplicationBuilder application() {
        return with(Listener.class, NoRetries.class);
    }

    @Override
    void send(String... messages) {
        try (var producer = new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer())) {
            for (String message : messages) {
                ProducerRecord<String, String> record = new ProducerRecord<>(destination, message);
                record.headers().add("id", message.getBytes(StandardCharsets.UTF_8));
                producer.send(record);
                sent++;
            }
        }
    }

    @Override
    long remaining() throws Exception {
        return sent - admin.listConsumerGroupOffsets(destination).partitionsToOffsetAndMetadata().get().values()
                .stream().mapToLong(OffsetAndMetadata::offset).sum();
    }

    @Override
    void call(ApplicationContext context, String message) {
        context.getBean(Listener.class).on(message);
    }

    @Test
    void duplicatesAtOtherOffsetsAreAcknowledgedInManualMode() {
        assertDuplicatesAreAcknowledged(with(ManualListener.class, NoRetries.class), "replayed",
                "spring.kafka.listener.ack-mode=manual");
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
}
