// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rocketmq;

import io.nebis.engine.BrokerMessage;
import io.nebis.engine.NativeConsumer;
import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.CurrentMessage;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.Subscription;
import io.nebis.spring.listener.delivery.Subscriptions;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.spring.support.DefaultRocketMQListenerContainer;
import org.springframework.util.ReflectionUtils;

/** The topic of a RocketMQ container. */
final class RocketMqSubscription extends Subscription {
    private final DefaultRocketMQListenerContainer container;
    private final Subscriptions subscriptions;
    private final RocketMqDeadLetters deadLetters;
    private final String namespace;

    RocketMqSubscription(DefaultRocketMQListenerContainer container, Subscriptions subscriptions) {
        super(BrokerMessage.Broker.ROCKETMQ, container.getConsumerGroup(),
                "dead-letter-" + container.getConsumerGroup());
        this.container = container;
        this.subscriptions = subscriptions;
        deadLetters = new RocketMqDeadLetters(container.getConsumer(), deadLetter());
        namespace = Stream.of(RocketMqFields.NAMESPACE_V2, RocketMqFields.NAMESPACE).map(field -> field.get(container))
                .map(value -> Objects.toString(value, "")).filter(text -> !text.isEmpty()).findFirst().orElse("/");
    }

    @Override
    protected Object container() {
        return container;
    }

    @Override
    protected String origin() {
        return namespace;
    }

    /** {@code queue} is the one from which the message was read, or null for a parked copy. */
    Delivery deliveryOf(MessageExt message, MessageQueue queue) {
        return new Delivery(this, queue == null) {
            @Override
            protected BrokerMessage describe(ListenerMethod method) {
                String keys = Arrays.stream(Objects.toString(message.getKeys(), "").split(" "))
                        .filter(key -> !key.isEmpty()).sorted().collect(Collectors.joining(" "));
                BrokerMessage described =
                        new BrokerMessage(BrokerMessage.Broker.ROCKETMQ, message.getTopic() + "/" + message.getMsgId())
                        .id(keys, message.getBody()).flag(BrokerMessage.REDELIVERED, message.getReconsumeTimes() > 0)
                        .address(message.getTopic(), message.getTags(),
                                message.getProperty(RocketMqDeadLetters.SHARDING_KEY));
                message.getProperties().forEach(described::header);
                return queue == null || method.windowed() ? described : described.offset(
                        queue.getTopic() + "/" + queue.getBrokerName() + "/" + queue.getQueueId(),
                        message.getQueueOffset(), message.getStoreTimestamp());
            }

            @Override
            protected boolean isRetriedByBroker() {
                return true;
            }

            @Override
            protected void park(List<Header> added) throws Exception {
                deadLetters.append(message, added);
            }
        };
    }

    /** The broker retries a failed message, and then moves it to the group's own dead-letter topic. */
    @Override
    protected boolean hasOwnErrorHandling() {
        return true;
    }

    @Override
    protected boolean isTransactional() {
        return false;
    }

    @Override
    protected boolean isStopping() {
        return subscriptions.isClosing();
    }

    @Override
    @SuppressWarnings("deprecation") // RocketMQ 5.0 has isPause only in the implementation
    public boolean isRunning() {
        return container.isRunning() && !isStopping()
                && !container.getConsumer().getDefaultMQPushConsumerImpl().isPause();
    }

    @Override
    protected void readParked(NativeConsumer.Review review) throws Exception {
        deadLetters.review(copy -> {
            List<Header> added = copy.getProperties().entrySet().stream().filter(one -> one.getKey().startsWith(ADDED))
                    .map(one -> new Header(one.getKey(), one.getValue())).toList();
            return review.removes(added, () -> resend(RocketMqDeadLetters.originalOf(copy)));
        });
    }

    private void resend(MessageExt message) {
        Delivery.CURRENT.set(deliveryOf(message, null));
        try {
            ScopedValue.where(CurrentMessage.MESSAGE, message).call(() -> {
                container.handleMessage(message);
                return null;
            });
        } catch (Exception e) {
            ReflectionUtils.rethrowRuntimeException(e);
        }
    }
}
