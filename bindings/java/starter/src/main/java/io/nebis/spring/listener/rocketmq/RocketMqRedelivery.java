// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rocketmq;

import io.nebis.engine.NativeDelivery;
import io.nebis.spring.listener.delivery.ContainerSetup;
import io.nebis.spring.listener.delivery.CurrentMessage;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.KeptMessage;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.MessageWait;
import io.nebis.spring.listener.delivery.Redelivery;
import io.nebis.spring.listener.delivery.Subscriptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.impl.consumer.ProcessQueue;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQReplyListener;
import org.apache.rocketmq.spring.support.DefaultRocketMQListenerContainer;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Keeps RocketMQ messages that Nebis cannot answer yet. The broker counts every message that a consumer hands back,
 * and gives up after a limit, so such a message waits in its consumer thread. All other failures go to the broker.
 */
public final class RocketMqRedelivery extends ContainerSetup implements BeanPostProcessor {
    private static final Log LOG = LogFactory.getLog(RocketMqRedelivery.class);

    /** Carries a failure past the container, which turns every exception into the same status. */
    private final ThreadLocal<RuntimeException> kept = new ThreadLocal<>();
    private final Subscriptions subscriptions;
    private final List<Runnable> atStart = new CopyOnWriteArrayList<>();
    private final Map<DefaultMQPushConsumer, RocketMqSubscription> subscribed = new ConcurrentHashMap<>();

    public RocketMqRedelivery(Subscriptions subscriptions) {
        this.subscriptions = subscriptions;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof DefaultRocketMQListenerContainer container) {
            Object listener = container.getRocketMQListener() != null ? container.getRocketMQListener()
                    : container.getRocketMQReplyListener();
            if (isRunning()) {
                subscribe(container, listener);
            } else {
                atStart.add(() -> subscribe(container, listener));
            }
            watchListener(container);
            wrapConsumer(container.getConsumer());
        }
        return bean;
    }

    @Override
    protected void install() {
        atStart.forEach(Runnable::run);
    }

    private void subscribe(DefaultRocketMQListenerContainer container, Object listener) {
        List<ListenerMethod> methods = subscriptions.methodsOf(listener).stream()
                .filter(one -> "onMessage".equals(one.method().getName())).toList();
        if (!methods.isEmpty()) {
            DefaultMQPushConsumer consumer = container.getConsumer();
            subscribed.put(consumer, subscriptions.open(new RocketMqSubscription(container, subscriptions), methods));
            subscriptions.extendShutdown(consumer.getAwaitTerminationMillisWhenShutdown(),
                    consumer::setAwaitTerminationMillisWhenShutdown);
        }
    }

    /** The container has already read the listener's parameter type. */
    @SuppressWarnings("unchecked")
    private void watchListener(DefaultRocketMQListenerContainer container) {
        RocketMQListener<Object> plain = container.getRocketMQListener();
        RocketMQReplyListener<Object, Object> replying = container.getRocketMQReplyListener();
        if (plain != null) {
            container.setRocketMQListener(message -> {
                try {
                    plain.onMessage(message);
                } catch (RuntimeException failure) {
                    if (!keep(failure)) {
                        throw failure;
                    }
                }
            });
        } else {
            container.setRocketMQReplyListener(message -> {
                try {
                    return replying.onMessage(message);
                } catch (RuntimeException failure) {
                    throw keep(failure) ? new KeptMessage(NativeDelivery.Action.RETRY, 0) : failure;
                }
            });
        }
    }

    private boolean keep(RuntimeException failure) {
        if (subscriptions.redeliveryOf(failure) == Redelivery.ERROR_HANDLER || CurrentMessage.get() == null) {
            return false;
        }
        kept.set(failure);
        return true;
    }

    private void wrapConsumer(DefaultMQPushConsumer consumer) {
        // A listener that the application has registered in prepareStart() may depend on whole batches.
        if (consumer.getMessageListener().getClass().getEnclosingClass() != DefaultRocketMQListenerContainer.class) {
            return;
        }
        if (consumer.getMessageListener() instanceof MessageListenerOrderly own) {
            consumer.registerMessageListener((MessageListenerOrderly) (batch, context) ->
                    consume(batch, consumer, context.getMessageQueue(),
                            one -> own.consumeMessage(one, context) == ConsumeOrderlyStatus.SUCCESS)
                    ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
        } else if (consumer.getMessageListener() instanceof MessageListenerConcurrently own) {
            consumer.registerMessageListener((MessageListenerConcurrently) (batch, context) ->
                    consume(batch, consumer, context.getMessageQueue(),
                            one -> own.consumeMessage(one, context) == ConsumeConcurrentlyStatus.CONSUME_SUCCESS)
                    ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
        }
    }

    /** Returns null if the consumer does not own the queue. The client has no other way to ask. */
    @SuppressWarnings("deprecation")
    private static ProcessQueue queue(DefaultMQPushConsumer consumer, MessageQueue name) {
        return consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getProcessQueueTable().get(name);
    }

    /** Returns whether the batch may be acknowledged. */
    private boolean consume(List<MessageExt> batch, DefaultMQPushConsumer consumer, MessageQueue name,
                            Predicate<List<MessageExt>> listener) {
        ProcessQueue queue = queue(consumer, name);
        RocketMqSubscription subscription = subscribed.get(consumer);
        try {
            for (MessageExt message : batch) {
                Delivery.CURRENT.set(subscription == null ? null : subscription.deliveryOf(message, name));
                if (!handle(message, listener, millis -> pause(batch, queue, millis))) {
                    return false;
                }
            }
            return true;
        } finally {
            Delivery.CURRENT.remove();
            kept.remove();
        }
    }

    private boolean handle(MessageExt message, Predicate<List<MessageExt>> listener, Predicate<Long> pause) {
        AtomicBoolean warned = new AtomicBoolean();
        var scope = ScopedValue.where(CurrentMessage.MESSAGE, message).where(MessageWait.PAUSE, answer -> {
            warnOfHold(message, answer, warned);
            return subscriptions.redeliveryOf(answer) != Redelivery.ERROR_HANDLER
                    && pause.test(Redelivery.PAUSE_MILLIS);
        });
        while (true) {
            kept.remove();
            boolean handled = scope.call(() -> listener.test(List.of(message)));
            if (kept.get() == null) {
                return handled;
            }
            long millis = Redelivery.PAUSE_MILLIS;
            if (KeptMessage.causes(kept.get())) {
                if (Delivery.CURRENT.get().kept().isParked()) {
                    return true;
                }
                millis = Delivery.CURRENT.get().kept().getRetryAfterMillis();
            } else {
                warnOfHold(message, kept.get(), warned);
                subscriptions.repeatsListenerAfter(kept.get());
            }
            if (!pause.test(millis)) {
                return false;
            }
        }
    }

    private void warnOfHold(MessageExt message, Throwable failure, AtomicBoolean warned) {
        if (subscriptions.redeliveryOf(failure) == Redelivery.HOLD && !warned.getAndSet(true)) {
            LOG.warn("The message at offset " + message.getQueueOffset() + " of " + message.getTopic()
                    + " has an unknown outcome. It occupies a consumer thread until you settle its record on the "
                    + "dashboard.");
        }
    }

    /** Returns false if the consumer stops or has lost the queue. The next owner then receives the message. */
    private boolean pause(List<MessageExt> batch, ProcessQueue queue, long millis) {
        if (queue != null) {
            // The client hands back a message whose handling began longer than consumeTimeout ago.
            String start = Long.toString(System.currentTimeMillis() + millis);
            batch.forEach(message -> MessageAccessor.setConsumeStartTimeStamp(message, start));
            if (Redelivery.pause(millis, () -> !queue.isDropped() && !subscriptions.isClosing())) {
                return true;
            }
            queue.setDropped(true); // the client then neither hands the message back nor advances the offset
        }
        // An orderly consumer counts an attempt even after it has lost the queue.
        batch.forEach(one -> one.setReconsumeTimes(one.getReconsumeTimes() - 1));
        return false;
    }
}
