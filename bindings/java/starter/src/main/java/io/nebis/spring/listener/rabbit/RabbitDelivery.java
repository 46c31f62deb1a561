// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rabbit;

import com.rabbitmq.client.Channel;
import io.nebis.engine.BrokerMessage;
import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.support.Causes;
import java.util.List;
import java.util.Map;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.ImmediateAcknowledgeAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageProperties;

/** A RabbitMQ message, after the container's post-processors. */
final class RabbitDelivery extends Delivery {
    /** RabbitMQ 4 drops a quorum queue's message after 20 deliveries, and a client cannot read that limit. */
    private static final int MAX_DELIVERIES = 16;

    private final RabbitContainer.Received received;
    private final Message message;
    private final Channel channel;
    private final boolean repeated;

    /** {@code repeated} says that this thread has tried the message before. */
    RabbitDelivery(RabbitContainer.Received received, Message message, Channel channel, boolean repeated) {
        super(received.subscription(), received.resent());
        this.received = received;
        this.message = message;
        this.channel = channel;
        this.repeated = repeated;
    }

    static boolean isNearDeliveryLimit(Message message, Channel channel) {
        return message.getMessageProperties().getHeaders().get(RabbitDeadLetters.DELIVERY_COUNT) instanceof Number count
                && count.longValue() >= MAX_DELIVERIES
                && !String.valueOf(channel.getConnection().getServerProperties().get("version")).startsWith("3.");
    }

    @Override
    protected BrokerMessage describe(ListenerMethod method) {
        MessageProperties properties = message.getMessageProperties();
        String queue = received.sent().getMessageProperties().getConsumerQueue();
        BrokerMessage described = new BrokerMessage(BrokerMessage.Broker.RABBITMQ, queue)
                .id(id(), message.getBody())
                .address(RabbitDeadLetters.exchangeOf(properties), RabbitDeadLetters.routingKeyOf(properties),
                        properties.getType())
                .flag(BrokerMessage.REDELIVERED, repeated || Boolean.TRUE.equals(properties.getRedelivered()))
                .flag(BrokerMessage.NEAR_DELIVERY_LIMIT, isNearDeliveryLimit(message, channel));
        properties.getHeaders().forEach(described::header);
        // Dead-lettering replaces the address, and lists the earlier ones, newest first. The name of a retry queue,
        // reached through the default exchange, says nothing about the message.
        if (properties.getHeaders().get("x-death") instanceof List<?> deaths) {
            for (Object death : deaths) {
                if (death instanceof Map<?, ?> fields && fields.get("exchange") instanceof String exchange
                        && fields.get("routing-keys") instanceof List<?> keys && !keys.isEmpty()
                        && (!exchange.isEmpty() || queue.equals(keys.get(0)))) {
                    described.address(exchange, keys.get(0), properties.getType());
                }
            }
        }
        return described;
    }

    @Override
    protected void park(List<Header> added) throws Exception {
        Message sent = received.sent();
        if (received.batch()) {
            sent = RabbitContainer.copyOf(message);
            sent.getMessageProperties().setMessageId(id());
            sent.getMessageProperties().getHeaders().remove(MessageProperties.SPRING_BATCH_FORMAT);
        }
        received.subscription().deadLetters().park(sent, added);
    }

    @Override
    protected boolean isSettledBy(Throwable failure) {
        return received.container().isManual() || isRefusal(failure);
    }

    @Override
    protected boolean needsAnswerOnChannel() {
        return received.container().isManual();
    }

    @Override
    protected boolean isRefusal(Throwable failure) {
        return Causes.of(failure).anyMatch(cause -> cause instanceof AmqpRejectAndDontRequeueException
                || cause instanceof ImmediateAcknowledgeAmqpException);
    }

    /** The messages of a producer's batch share their properties. */
    private String id() {
        String id = message.getMessageProperties().getMessageId();
        return id != null && received.batch() ? id + "#" + received.fragments().get() : id;
    }
}
