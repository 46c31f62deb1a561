// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.support.ListenerExecutionFailedException;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.NestedExceptionUtils;

/**
 * Keeps RabbitMQ messages that Nebis cannot answer yet. A container with retries, or one that does not requeue, would
 * drop them. All other failures still go to the application's own advice and error handler.
 */
final class RabbitRedelivery implements BeanPostProcessor, ApplicationListener<ContextClosedEvent> {
    /** Carries a failure from the innermost advice to the outermost, past retry advice that would swallow it. */
    private final ThreadLocal<Throwable> toRequeue = new ThreadLocal<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ApplicationContext context;
    private final Redelivery.OnUnknown onUnknown;
    private final List<RabbitListenerEndpointRegistry> registries = new CopyOnWriteArrayList<>();

    RabbitRedelivery(ApplicationContext context, Redelivery.OnUnknown onUnknown) {
        this.context = context;
        this.onUnknown = onUnknown;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof AbstractRabbitListenerContainerFactory<?> factory) {
            List<Advice> chain = new ArrayList<>();
            chain.add((MethodInterceptor) this::outermost);
            chain.addAll(List.of(Objects.requireNonNullElse(factory.getAdviceChain(), new Advice[0])));
            chain.add((MethodInterceptor) this::innermost);
            factory.setAdviceChain(chain.toArray(Advice[]::new));
        } else if (bean instanceof RabbitListenerEndpointRegistry registry) {
            registries.add(registry);
        }
        return bean;
    }

    /** The arguments of a delivery are the channel, and a message or a list of messages. */
    private Object outermost(MethodInvocation delivery) throws Throwable {
        AtomicBoolean skipped = new AtomicBoolean();
        SkippedListener.DELIVERY.set(skipped);
        try {
            Object result = delivery.proceed();
            Throwable failure = toRequeue.get();
            if ((skipped.get() || failure != null) && isManual(messages(delivery).get(0))) {
                settle(delivery, failure == null);
            } else if (failure != null) {
                throw requeue(failure, messages(delivery));
            }
            return result;
        } finally {
            toRequeue.remove();
            SkippedListener.DELIVERY.remove();
        }
    }

    private Object innermost(MethodInvocation delivery) throws Throwable {
        while (true) {
            try {
                return ((ProxyMethodInvocation) delivery).invocableClone().proceed();
            } catch (RuntimeException failure) {
                Redelivery redelivery = Redelivery.of(failure, onUnknown);
                if (redelivery == Redelivery.ERROR_HANDLER) {
                    throw failure;
                }
                // A short wait happens here, because each requeue counts against a quorum queue's delivery limit.
                // An unknown outcome may last for hours, so that message makes room for others.
                if (!pause() || redelivery == Redelivery.HOLD || !channel(delivery).isOpen()) {
                    toRequeue.set(failure);
                    return null;
                }
            }
        }
    }

    /** Any other exception type would restart the consumer. It is logged every second, so it has no stack trace. */
    private static ListenerExecutionFailedException requeue(Throwable failure, List<Message> messages) {
        var reason = new ImmediateRequeueAmqpException(NestedExceptionUtils.getMostSpecificCause(failure).getMessage());
        var requeue = new ListenerExecutionFailedException("Nebis requeues a message that has no outcome yet", reason,
                messages.toArray(Message[]::new));
        reason.setStackTrace(new StackTraceElement[0]);
        requeue.setStackTrace(new StackTraceElement[0]);
        return requeue;
    }

    private static Channel channel(MethodInvocation delivery) {
        return (Channel) delivery.getArguments()[0];
    }

    private static List<Message> messages(MethodInvocation delivery) {
        Object data = delivery.getArguments()[1];
        return data instanceof List<?> batch ? batch.stream().map(Message.class::cast).toList()
                : List.of((Message) data);
    }

    private boolean isManual(Message message) {
        String queue = message.getMessageProperties().getConsumerQueue();
        Set<Boolean> modes = registries.stream().flatMap(registry -> registry.getListenerContainers().stream())
                .filter(AbstractMessageListenerContainer.class::isInstance)
                .map(AbstractMessageListenerContainer.class::cast)
                .filter(container -> Arrays.asList(container.getQueueNames()).contains(queue))
                .map(container -> container.getAcknowledgeMode().isManual()).collect(Collectors.toSet());
        return modes.equals(Set.of(true));
    }

    private static void settle(MethodInvocation delivery, boolean acknowledge) throws IOException {
        for (Message message : messages(delivery)) {
            long tag = message.getMessageProperties().getDeliveryTag();
            if (acknowledge) {
                channel(delivery).basicAck(tag, false);
            } else {
                channel(delivery).basicReject(tag, true);
            }
        }
    }

    /** Returns false if the application is shutting down. */
    private boolean pause() {
        try {
            return !closed.await(Redelivery.PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext() == context) {
            closed.countDown();
        }
    }
}
