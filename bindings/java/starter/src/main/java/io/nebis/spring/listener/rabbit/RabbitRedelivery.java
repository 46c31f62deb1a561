// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rabbit;

import com.rabbitmq.client.Channel;
import io.nebis.engine.BrokerMessage;
import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.ContainerSetup;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.HeldCalls;
import io.nebis.spring.listener.delivery.KeptMessage;
import io.nebis.spring.listener.delivery.ListenerAdapter;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.MessageWait;
import io.nebis.spring.listener.delivery.Redelivery;
import io.nebis.spring.listener.delivery.SkippedListener;
import io.nebis.spring.listener.delivery.Subscriptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.config.ContainerCustomizer;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.support.ListenerExecutionFailedException;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.DigestUtils;

/**
 * Keeps RabbitMQ messages that Nebis cannot answer yet. A container with retries, or one that does not requeue, would
 * drop them. All other failures still go to the application's own advice and error handler.
 */
public final class RabbitRedelivery extends ContainerSetup implements BeanPostProcessor {
    private static final Log LOG = LogFactory.getLog(RabbitRedelivery.class);
    private static final int MAX_HELD_MESSAGES = 1000;
    private static final Set<String> DELIVERY_HEADERS = Set.of(RabbitDeadLetters.DELIVERY_COUNT, "x-acquired-count");

    /** Carries a failure from the innermost advice to the outermost, past retry advice that would swallow it. */
    private final ScopedValue<AtomicReference<Throwable>> toRequeue = ScopedValue.newInstance();
    private final MethodInterceptor outermost = this::outermost;
    private final Subscriptions subscriptions;
    private final List<RabbitListenerEndpointRegistry> registries = new CopyOnWriteArrayList<>();
    private final List<AbstractRabbitListenerContainerFactory<?>> factories = new CopyOnWriteArrayList<>();
    /** The requeued messages whose listeners have called a held method, by their digest. */
    private final Map<String, HeldCalls.Held> held = new ConcurrentHashMap<>();

    public RabbitRedelivery(Subscriptions subscriptions) {
        this.subscriptions = subscriptions;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof AbstractRabbitListenerContainerFactory<?> factory) {
            List<Advice> chain = new ArrayList<>();
            chain.add(outermost);
            chain.addAll(List.of(Objects.requireNonNullElse(factory.getAdviceChain(), new Advice[0])));
            chain.add((MethodInterceptor) this::innermost);
            factory.setAdviceChain(chain.toArray(Advice[]::new));
            factories.add(factory);
        } else if (bean instanceof RabbitListenerEndpointRegistry registry) {
            registries.add(registry);
        }
        return bean;
    }

    @Override
    protected void install() {
        containers().forEach(this::subscribe);
        factories.forEach(this::subscribeLaterContainers);
    }

    /** It uses a proxy, because the signature of a customizer differs between versions. */
    @SuppressWarnings("unchecked")
    private <C extends AbstractMessageListenerContainer> void subscribeLaterContainers(
            AbstractRabbitListenerContainerFactory<C> factory) {
        Object own = RabbitFields.CUSTOMIZER.get(factory);
        factory.setContainerCustomizer(ProxyFactory.getProxy(ContainerCustomizer.class, (MethodInterceptor) call -> {
            if (call.getMethod().getDeclaringClass() == Object.class) {
                return toString();
            }
            if (own != null) {
                AopUtils.invokeJoinpointUsingReflection(own, call.getMethod(), call.getArguments());
            }
            subscriptions.closeUnregistered(RabbitContainer.Queue.class, containers().toList());
            subscribe((AbstractMessageListenerContainer) call.getArguments()[0]);
            return null;
        }));
    }

    private void subscribe(AbstractMessageListenerContainer container) {
        Object listener = RabbitFields.LISTENER.get(container);
        ListenerAdapter adapter = new ListenerAdapter(listener, RabbitFields.ADAPTER);
        List<ListenerMethod> methods = adapter.protectedMethods(subscriptions);
        List<Advice> chain = List.of((Advice[]) RabbitFields.ADVICE_CHAIN.get(container));
        if (!chain.contains(outermost)) {
            Subscriptions.requireNamedKeys(methods, "its container factory is not a bean");
        } else if (container.isConsumerBatchEnabled()) {
            Subscriptions.requireNamedKeys(methods, "it takes batches");
        } else if (!methods.isEmpty()) {
            adapter.keepFromErrorHandler(subscriptions);
            boolean ownAdvice = chain.size() > 2;
            boolean handlesErrors =
                    adapter.hasErrorHandler() || Boolean.TRUE.equals(RabbitFields.RETURNS_EXCEPTIONS.get(listener));
            new RabbitContainer(container, subscriptions, methods, ownAdvice || handlesErrors).install();
        }
    }

    /** The arguments of a delivery are the channel, and a message or a list of messages. */
    private Object outermost(MethodInvocation delivery) throws Throwable {
        AtomicBoolean skipped = new AtomicBoolean();
        AtomicReference<Throwable> kept = new AtomicReference<>();
        RabbitContainer.Received received = received(delivery);
        if (received != null) {
            received.fragments().incrementAndGet();
            received.container().watchForTimeout(channel(delivery));
        }
        boolean fragmentFollows = false;
        try {
            Object result = ScopedValue.where(SkippedListener.DELIVERY, skipped).where(toRequeue, kept)
                    .call(delivery::proceed);
            Throwable failure = kept.get();
            if (failure != null && received != null && received.resent()) {
                throw failure;
            }
            if ((skipped.get() || failure != null) && isManual(delivery)) {
                settle(delivery, failure == null);
            } else if (failure != null) {
                throw requeue(failure, messages(delivery));
            }
            fragmentFollows = received != null && received.batch()
                    && !messages(delivery).get(0).getMessageProperties().isLastInBatch();
            return result;
        } finally {
            if (!fragmentFollows) {
                RabbitContainer.RECEIVED.remove();
            }
        }
    }

    private Object innermost(MethodInvocation delivery) throws Throwable {
        RabbitContainer.Received received = received(delivery);
        for (boolean repeated = false; true; repeated = true) {
            Delivery current = received == null ? null
                    : new RabbitDelivery(received, messages(delivery).get(0), channel(delivery), repeated);
            Delivery.CURRENT.set(current);
            RuntimeException failure = null;
            try {
                throwIfStillHeld(delivery, repeated);
                ScopedValue.where(MessageWait.PAUSE, answer -> subscriptions.redeliveryOf(answer) == Redelivery.WAIT
                                && waitForRetry(delivery, answer))
                        .call(((ProxyMethodInvocation) delivery).invocableClone()::proceed);
            } catch (RuntimeException e) {
                failure = e;
            } finally {
                Delivery.CURRENT.remove();
            }
            failure = current != null && current.kept() != null ? current.kept() : failure;
            if (failure == null) {
                return null;
            }
            if (failure instanceof KeptMessage kept && kept.isParked() || parksHeldMessages(delivery, failure)) {
                SkippedListener.DELIVERY.get().set(true);
                return null;
            }
            if (subscriptions.redeliveryOf(failure) != Redelivery.ERROR_HANDLER) {
                noteRepeat(delivery, failure);
            }
            if (received != null && received.resent() || !waitForRetry(delivery, failure)) {
                toRequeue.get().set(failure);
                return null;
            }
        }
    }

    private void noteRepeat(MethodInvocation delivery, RuntimeException failure) {
        Optional<HeldCalls.Held> cause = subscriptions.heldCalls().causeOf(failure);
        if (cause.isEmpty()) {
            subscriptions.repeatsListenerAfter(failure);
            return;
        }
        if (held.size() >= MAX_HELD_MESSAGES) {
            held.clear(); // other instances may have finished them
        }
        messages(delivery).forEach(message -> held.put(digestOf(message), cause.get()));
    }

    private void throwIfStillHeld(MethodInvocation delivery, boolean repeated) {
        for (Message message : held.isEmpty() ? List.<Message>of() : messages(delivery)) {
            if (!repeated && !Boolean.TRUE.equals(message.getMessageProperties().getRedelivered())) {
                continue;
            }
            String digest = digestOf(message);
            HeldCalls.Held call = held.get(digest);
            if (call != null && call.remains()) {
                throw call.refusal();
            }
            held.remove(digest);
        }
    }

    /** RabbitMQ has no position by which to recognize a message. Its own headers change with each delivery. */
    private static String digestOf(Message message) {
        MessageProperties properties = message.getMessageProperties();
        Map<String, Integer> headers = new TreeMap<>();
        properties.getHeaders()
                .forEach((name, value) -> headers.put(name, Arrays.hashCode(BrokerMessage.bytes(value))));
        headers.keySet().removeAll(DELIVERY_HEADERS);
        return String.join("/", properties.getConsumerQueue(), properties.getMessageId(),
                Integer.toString(headers.hashCode()), DigestUtils.md5DigestAsHex(message.getBody()));
    }

    /**
     * Waits in this thread, because each requeue counts against a quorum queue's delivery limit. Returns false if the
     * message must be requeued. An unknown outcome may last for hours, so that message makes room for others.
     */
    private boolean waitForRetry(MethodInvocation delivery, RuntimeException failure) {
        Redelivery redelivery = subscriptions.redeliveryOf(failure);
        if (redelivery == Redelivery.ERROR_HANDLER) {
            throw failure;
        }
        long millis = Redelivery.PAUSE_MILLIS;
        boolean makesRoom = redelivery == Redelivery.HOLD;
        if (failure instanceof KeptMessage kept) {
            makesRoom = kept.letsOthersPass();
            long delay = kept.getRetryAfterMillis();
            millis = delay == 0 || makesRoom && delay > millis ? millis : delay;
        }
        RabbitContainer.Received received = received(delivery);
        List<AbstractMessageListenerContainer> owners = containersOf(delivery).toList();
        // Until the container stops, the broker would deliver a requeued message again at once.
        BooleanSupplier active = received != null ? received.container()::isActive : () -> owners.isEmpty()
                ? !subscriptions.isClosing() : owners.stream().anyMatch(AbstractMessageListenerContainer::isActive);
        boolean wouldBeDropped = received != null && !received.container().canRequeue()
                || redelivery == Redelivery.HOLD && isNearDeliveryLimit(delivery);
        return Redelivery.pause(millis, () -> active.getAsBoolean() && channel(delivery).isOpen())
                && (!makesRoom || wouldBeDropped);
    }

    /** For a listener that calls a protected service. The copies belong to no operation, so they are not listed. */
    private boolean parksHeldMessages(MethodInvocation delivery, RuntimeException failure) {
        if (received(delivery) != null || subscriptions.redeliveryOf(failure) == Redelivery.ERROR_HANDLER
                || !isNearDeliveryLimit(delivery)) {
            return false;
        }
        try {
            for (Message message : messages(delivery)) {
                String queue = message.getMessageProperties().getConsumerQueue();
                new RabbitDeadLetters(containersOf(delivery).findFirst().orElseThrow(), queue)
                        .park(message, List.of(new Header("nebis-reason", "delivery-limit")));
                LOG.warn("A message without an outcome is parked in '" + RabbitDeadLetters.nameFor(queue) + "' before "
                        + "the broker drops it. Settle its record on the dashboard, and then move it back.");
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | TimeoutException | RuntimeException e) {
            LOG.error("A message near the broker's delivery limit cannot be parked, so it blocks its consumer: " + e);
        }
        return false;
    }

    private static boolean isNearDeliveryLimit(MethodInvocation delivery) {
        return messages(delivery).stream().anyMatch(one -> RabbitDelivery.isNearDeliveryLimit(one, channel(delivery)));
    }

    /** Returns null unless the delivery is one message for a protected method. Containers may share a thread. */
    private static RabbitContainer.Received received(MethodInvocation delivery) {
        RabbitContainer.Received received = RabbitContainer.RECEIVED.get();
        if (received == null || !(delivery.getArguments()[1] instanceof Message message)) {
            return null;
        }
        String consumer = message.getMessageProperties().getConsumerTag();
        return consumer == null || consumer.equals(received.sent().getMessageProperties().getConsumerTag())
                ? received : null;
    }

    /** Any other exception type would restart the consumer. It is logged every second, so it has no stack trace. */
    @SuppressWarnings("removal") // Spring AMQP 3 lacks the successor of this exception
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

    private Stream<AbstractMessageListenerContainer> containers() {
        return registries.stream().flatMap(registry -> registry.getListenerContainers().stream())
                .filter(AbstractMessageListenerContainer.class::isInstance)
                .map(AbstractMessageListenerContainer.class::cast);
    }

    private Stream<AbstractMessageListenerContainer> containersOf(MethodInvocation delivery) {
        String queue = messages(delivery).get(0).getMessageProperties().getConsumerQueue();
        return containers().filter(container -> Arrays.asList(container.getQueueNames()).contains(queue));
    }

    private boolean isManual(MethodInvocation delivery) {
        RabbitContainer.Received received = received(delivery);
        return received != null ? received.container().isManual() : containersOf(delivery)
                .map(container -> container.getAcknowledgeMode().isManual()).collect(Collectors.toSet())
                .equals(Set.of(true));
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
}
