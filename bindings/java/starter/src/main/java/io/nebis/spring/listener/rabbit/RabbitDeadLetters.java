// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rabbit;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import io.nebis.engine.NativeConsumer;
import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.Subscription;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.rabbit.connection.Connection;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.connection.RabbitUtils;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.support.MessagePropertiesConverter;

/** A dead-letter queue. It uses channels of its own, outside Spring's cache and transactions. */
final class RabbitDeadLetters {
    static final String DELIVERY_COUNT = "x-delivery-count";

    private static final String EXCHANGE = "nebis-exchange";
    private static final String ROUTING_KEY = "nebis-routing-key";
    private static final String EXPIRATION = "nebis-expiration";
    private static final String USER_ID = "nebis-user-id";
    private static final String CC = "nebis-cc";
    private static final int PERSISTENT = 2;

    private final AbstractMessageListenerContainer container;
    private final MessagePropertiesConverter converter;
    private final String queue;
    private final String name;

    RabbitDeadLetters(AbstractMessageListenerContainer container, String queue) {
        this.container = container;
        this.queue = queue;
        name = nameFor(queue);
        converter = (MessagePropertiesConverter) RabbitFields.PROPERTIES_CONVERTER.get(container);
    }

    static String nameFor(String queue) {
        return queue + ".dead-letter";
    }

    /** An operator may have moved a parked copy back to its queue. */
    static String exchangeOf(MessageProperties properties) {
        return Objects.toString(properties.getHeaders().get(EXCHANGE), properties.getReceivedExchange());
    }

    static String routingKeyOf(MessageProperties properties) {
        return Objects.toString(properties.getHeaders().get(ROUTING_KEY), properties.getReceivedRoutingKey());
    }

    void park(Message message, List<Header> added) throws IOException, InterruptedException, TimeoutException {
        MessageProperties received = message.getMessageProperties();
        AMQP.BasicProperties properties = converter.fromMessageProperties(received, "UTF-8");
        Map<String, Object> headers = new HashMap<>(Objects.requireNonNullElse(properties.getHeaders(), Map.of()));
        added.forEach(header -> headers.put(header.name(), header.value()));
        headers.put(EXCHANGE, exchangeOf(received));
        headers.put(ROUTING_KEY, routingKeyOf(received));
        headers.remove(DELIVERY_COUNT);
        // With these three, the copy would go to more queues, expire, or be refused as another user's.
        Optional.ofNullable(headers.remove("CC")).ifPresent(value -> headers.put(CC, value));
        Optional.ofNullable(received.getExpiration()).ifPresent(value -> headers.put(EXPIRATION, value));
        Optional.ofNullable(received.getReceivedUserId()).ifPresent(value -> headers.put(USER_ID, value));
        var copy = properties.builder().headers(headers).expiration(null).userId(null).deliveryMode(PERSISTENT).build();

        try (Connection connection = connect(); Channel channel = connection.getDelegate().createChannel()) {
            channel.confirmSelect();
            if (!publish(channel, copy, message.getBody())) {
                channel.queueDeclare(name, true, false, false, Map.of("x-queue-type", "classic"));
                if (!publish(channel, copy, message.getBody())) {
                    throw new IOException("the broker could not route the copy");
                }
            }
        }
    }

    /** A copy that is kept stays unacknowledged, and returns to its place when the channel closes. */
    void review(NativeConsumer.Review review, BiConsumer<Message, Channel> listener)
            throws IOException, TimeoutException {
        try (Connection connection = connect(); Channel channel = connection.getDelegate().createChannel()) {
            for (long left = channel.messageCount(name); left > 0; left--) {
                GetResponse copy = channel.basicGet(name, false);
                if (copy == null) {
                    break;
                }
                MessageProperties properties =
                        converter.toMessageProperties(copy.getProps(), copy.getEnvelope(), "UTF-8");
                List<Header> added = restore(properties);
                Message original = new Message(copy.getBody(), properties);
                if (review.removes(added, () -> listener.accept(RabbitContainer.copyOf(original), channel))) {
                    channel.basicAck(copy.getEnvelope().getDeliveryTag(), false);
                }
            }
        } catch (IOException e) {
            if (!(e.getCause() instanceof ShutdownSignalException signal
                    && RabbitUtils.isPassiveDeclarationChannelClose(signal))) {
                throw e;
            }
        }
    }

    /** Makes a copy's properties those of the original, and returns the headers that parking added. */
    private List<Header> restore(MessageProperties properties) {
        Map<String, Object> headers = properties.getHeaders();
        properties.setConsumerQueue(queue);
        properties.setConsumerTag(name);
        properties.setRedelivered(true);
        properties.setReceivedExchange(exchangeOf(properties));
        properties.setReceivedRoutingKey(routingKeyOf(properties));
        properties.setExpiration(Objects.toString(headers.get(EXPIRATION), null));
        properties.setReceivedUserId(Objects.toString(headers.get(USER_ID), null));
        Optional.ofNullable(headers.get(CC)).ifPresent(value -> headers.put("CC", value));
        List<Header> added = headers.keySet().stream().filter(key -> key.startsWith(Subscription.ADDED))
                .map(key -> new Header(key, String.valueOf(headers.get(key)))).toList();
        added.forEach(header -> headers.remove(header.name()));
        return added;
    }

    /** Returns false if the queue does not exist. */
    private boolean publish(Channel channel, AMQP.BasicProperties properties, byte[] body)
            throws IOException, InterruptedException, TimeoutException {
        AtomicBoolean returned = new AtomicBoolean();
        channel.addReturnListener(unused -> returned.set(true));
        channel.basicPublish("", name, true, properties, body);
        channel.waitForConfirmsOrDie(Subscription.TIMEOUT.toMillis());
        return !returned.get();
    }

    /** A broker that is short of space blocks a connection that publishes, so this is not the consumers' one. */
    private Connection connect() {
        ConnectionFactory factory = container.getConnectionFactory();
        return Objects.requireNonNullElse(factory.getPublisherConnectionFactory(), factory).createConnection();
    }
}
