// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rabbit;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import io.nebis.engine.BrokerMessage;
import io.nebis.engine.NativeConsumer;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.Subscription;
import io.nebis.spring.listener.delivery.Subscriptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessagePostProcessor;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/** A RabbitMQ container with protected methods. As its first post-processor, it sees each message as it was sent. */
final class RabbitContainer implements MessagePostProcessor, PriorityOrdered {
    /** Passes a message from here to the container's advice, which runs next on the same thread. */
    static final ThreadLocal<Received> RECEIVED = new ThreadLocal<>();

    private static final Log LOG = LogFactory.getLog(RabbitContainer.class);
    private static final int PREFETCH_DIVISOR = 8;
    private static final Set<String> SETTLING = Set.of("basicAck", "basicNack", "basicReject");

    /**
     * A message before any code has changed it.
     *
     * @param batch a producer has joined several messages in it
     * @param fragments how many of those the listener has been given
     */
    record Received(RabbitContainer container, Queue subscription, Message sent, boolean resent, boolean batch,
                    AtomicInteger fragments) { }

    private final AbstractMessageListenerContainer container;
    private final Subscriptions subscriptions;
    private final List<ListenerMethod> methods;
    private final boolean ownErrorHandling;
    private final List<MessagePostProcessor> ownProcessors = new ArrayList<>();
    private final Map<String, Queue> queues = new ConcurrentHashMap<>();
    private final Set<Channel> watched = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    RabbitContainer(AbstractMessageListenerContainer container, Subscriptions subscriptions,
                    List<ListenerMethod> methods, boolean hasOwnAdviceOrHandler) {
        this.container = container;
        this.subscriptions = subscriptions;
        this.methods = methods;
        ownErrorHandling = hasOwnAdviceOrHandler || !canRequeue()
                || !isManual() && Boolean.FALSE.equals(RabbitFields.REQUEUES_REJECTED.get(container))
                || !isDefaultErrorHandler(RabbitFields.ERROR_HANDLER.get(container));
        if (RabbitFields.POST_PROCESSORS.get(container) instanceof Collection<?> own) {
            own.forEach(processor -> ownProcessors.add((MessagePostProcessor) processor));
        }
    }

    void install() {
        container.setAfterReceivePostProcessors(Stream.concat(Stream.of(this), ownProcessors.stream())
                .toArray(MessagePostProcessor[]::new));
        subscriptions.extendShutdown((Long) RabbitFields.SHUTDOWN_TIMEOUT.get(container),
                container::setShutdownTimeout);
        Arrays.stream(container.getQueueNames()).filter(name -> !name.isEmpty()).forEach(this::queue);
    }

    /** The copy shares only the body, and the values of headers. */
    static Message copyOf(Message message) {
        MessageProperties properties = new MessageProperties();
        // Spring's own builder leaves out what describes the delivery, such as the queue.
        ReflectionUtils.shallowCopyFieldState(message.getMessageProperties(), properties);
        properties.getHeaders().putAll(message.getMessageProperties().getHeaders());
        return new Message(message.getBody(), properties);
    }

    @Override
    public Message postProcessMessage(Message message) {
        receive(message, false);
        return message;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    boolean isManual() {
        return container.getAcknowledgeMode().isManual();
    }

    boolean canRequeue() {
        return !container.getAcknowledgeMode().isAutoAck();
    }

    boolean isActive() {
        return container.isActive();
    }

    /** Each acknowledgement time-out costs all prefetched messages a delivery, so the next consumer takes fewer. */
    void watchForTimeout(Channel channel) {
        if (!watched.add(channel)) {
            return;
        }
        int prefetch = Math.max(1, (Integer) RabbitFields.PREFETCH.get(container) / PREFETCH_DIVISOR);
        channel.addShutdownListener(signal -> {
            if (signal.getReason() instanceof AMQP.Channel.Close close && close.getReplyText().contains("timed out")) {
                container.setPrefetchCount(prefetch);
                LOG.warn("Messages of " + queues.keySet() + " waited longer than the broker's consumer_timeout, so "
                        + "the prefetch is now " + prefetch + ". Configure a lower prefetch for this listener.");
            }
        });
    }

    private static boolean isDefaultErrorHandler(Object handler) {
        if (!RabbitFields.DEFAULT_ERROR_HANDLERS.contains(handler.getClass().getName())) {
            return false;
        }
        String strategy = RabbitFields.EXCEPTION_STRATEGY.get(handler).getClass().getName();
        return RabbitFields.DEFAULT_ERROR_HANDLERS.stream()
                .anyMatch(name -> strategy.equals(name + "$DefaultExceptionStrategy"));
    }

    private void receive(Message message, boolean resent) {
        MessageProperties properties = message.getMessageProperties();
        RECEIVED.set(new Received(this, queue(properties.getConsumerQueue()),
                ownProcessors.isEmpty() ? message : copyOf(message), resent,
                properties.getHeaders().containsKey(MessageProperties.SPRING_BATCH_FORMAT)
                        && Boolean.TRUE.equals(RabbitFields.DEBATCHES.get(container)), new AtomicInteger()));
    }

    private Queue queue(String name) {
        return queues.computeIfAbsent(name, unused -> subscriptions.open(new Queue(name), methods));
    }

    /** Calls the listener through the container's advice. Only the review may settle the parked copy. */
    private void resend(Message original, Channel channel) {
        ProxyFactory unsettled = new ProxyFactory(channel);
        unsettled.addAdvice((MethodInterceptor) call ->
                SETTLING.contains(call.getMethod().getName()) ? null : call.proceed());
        receive(original, true);
        Message message = original;
        for (MessagePostProcessor processor : ownProcessors) {
            message = processor.postProcessMessage(message);
        }
        ReflectionUtils.invokeMethod(RabbitFields.invokeListener(), container, unsettled.getProxy(), message);
    }

    /** One queue of the container. */
    final class Queue extends Subscription {
        private final RabbitDeadLetters deadLetters;
        private final String virtualHost = container.getConnectionFactory().getVirtualHost();

        Queue(String name) {
            super(BrokerMessage.Broker.RABBITMQ, name, RabbitDeadLetters.nameFor(name));
            deadLetters = new RabbitDeadLetters(container, name);
        }

        RabbitDeadLetters deadLetters() {
            return deadLetters;
        }

        @Override
        protected Object container() {
            return container;
        }

        @Override
        protected String origin() {
            return virtualHost == null || virtualHost.isEmpty() ? "/" : virtualHost;
        }

        @Override
        protected boolean hasOwnErrorHandling() {
            return ownErrorHandling;
        }

        @Override
        protected boolean isTransactional() {
            return container.isChannelTransacted() || RabbitFields.TRANSACTION_MANAGER.get(container) != null;
        }

        @Override
        protected boolean isStopping() {
            return canRequeue() && !isRunning();
        }

        @Override
        public boolean isRunning() {
            return isActive() && !subscriptions.isClosing();
        }

        @Override
        protected void readParked(NativeConsumer.Review review) throws Exception {
            deadLetters.review(review, (message, channel) -> {
                if (RabbitFields.TRANSACTION_MANAGER.get(container) instanceof PlatformTransactionManager manager) {
                    new TransactionTemplate(manager).executeWithoutResult(status -> resend(message, channel));
                } else {
                    resend(message, channel);
                }
            });
        }
    }
}
