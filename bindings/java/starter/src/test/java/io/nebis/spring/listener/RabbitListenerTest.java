// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.retry.MessageRecoverer;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.amqp.RabbitAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

@Tag("brokers")
class RabbitListenerTest extends BrokerCases {
    private final String address = "amqp://admin:admin-secret@" + Applications.server("RABBITMQ");
    private Connection connection;
    private Channel channel;

    @ImportAutoConfiguration(RabbitAutoConfiguration.class)
    static class Rabbit {
        @Bean
        MessageRecoverer errors(Effects effects) {
            return (message, failure) -> effects.givenUp.add(new String(message.getBody(), StandardCharsets.UTF_8));
        }
    }

    static class Listener {
        private final Effects effects;

        Listener(Effects effects) {
            this.effects = effects;
        }

        @RabbitListener(queues = "${destination}")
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

        @RabbitListener(queues = "${destination}", ackMode = "MANUAL")
        @Idempotent(bizType = "consume", keyFromHeader = "id")
        public void on(Message message, Channel channel) throws IOException {
            effects.handle(new String(message.getBody(), StandardCharsets.UTF_8));
            channel.basicAck(message.getMessageProperties().getDeliveryTag(), false);
        }
    }

    @BeforeEach
    void createQueue() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(address);
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.queueDeclare(destination, true, false, false, null);
    }

    @AfterEach
    void disconnect() throws IOException {
        connection.close();
    }

    private SpringApplicationBuilder with(Class<?> listener) {
        return Applications.builder(listener, Rabbit.class).properties("spring.rabbitmq.addresses=" + address,
                "spring.rabbitmq.listener.simple.default-requeue-rejected=false",
                "spring.rabbitmq.listener.simple.retry.enabled=true",
                "spring.rabbitmq.listener.simple.retry.max-attempts=1");
    }

    @Override
    SpringApplicationBuilder application() {
        return with(Listener.class);
    }

    @Override
    void send(String... messages) {
        try {
            for (String message : messages) {
                channel.basicPublish("", destination, new AMQP.BasicProperties.Builder().contentType("text/plain")
                        .headers(Map.of("id", message)).build(), message.getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    long remaining() throws IOException {
        // Unacknowledged messages return to the queue when their consumer has gone.
        AMQP.Queue.DeclareOk queue = channel.queueDeclarePassive(destination);
        return queue.getConsumerCount() == 0 ? queue.getMessageCount() : -1;
    }

    @Override
    void call(ApplicationContext context, String message) {
        context.getBean(Listener.class).on(message);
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
        try (var context = start(application())) {
            leaveUnknown(context, "a");
            send("a", "b");
            awaitDone("b");
            awaitAnswers(context, "outcome_unknown", 2);
        }
        await().atMost(PATIENCE).until(() -> remaining() == 1);
    }

    @Test
    void aDirectContainerKeepsAMessageInProgress() throws Exception {
        assertRunsAfterAnotherAttemptFails(application().properties("spring.rabbitmq.listener.type=direct",
                "spring.rabbitmq.listener.direct.default-requeue-rejected=false"));
    }
}
