// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.kafka;

import io.nebis.spring.listener.delivery.ContainerSetup;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.HeldCalls;
import io.nebis.spring.listener.delivery.KeptMessage;
import io.nebis.spring.listener.delivery.ListenerAdapter;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.Redelivery;
import io.nebis.spring.listener.delivery.Subscriptions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.CompositeRecordInterceptor;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Keeps Kafka records that Nebis cannot answer yet. Spring's default error handler would skip such a record after ten
 * quick attempts. All other failures still go to the application's handler.
 */
public final class KafkaRedelivery extends ContainerSetup {
    private static final BackOff FOREVER = new FixedBackOff(Redelivery.PAUSE_MILLIS, FixedBackOff.UNLIMITED_ATTEMPTS);
    /** For a record whose partition is paused for its delay. */
    private static final BackOff AT_ONCE = new FixedBackOff(0, FixedBackOff.UNLIMITED_ATTEMPTS);
    private static final Set<String> FOR_BOTH = Set.of("onPartitionsAssigned", "clearThreadState");

    private final ObjectProvider<KafkaListenerEndpointRegistry> registries;
    private final ObjectProvider<AbstractKafkaListenerContainerFactory<?, ?, ?>> factories;
    private final Subscriptions subscriptions;

    public KafkaRedelivery(ObjectProvider<KafkaListenerEndpointRegistry> registries,
                           ObjectProvider<AbstractKafkaListenerContainerFactory<?, ?, ?>> factories,
                           Subscriptions subscriptions) {
        this.registries = registries;
        this.factories = factories;
        this.subscriptions = subscriptions;
    }

    @Override
    protected void install() {
        for (KafkaListenerEndpointRegistry registry : registries) {
            for (MessageListenerContainer container : registry.getListenerContainers()) {
                if (container instanceof AbstractMessageListenerContainer<?, ?> configurable) {
                    subscribe(configurable);
                    routeFailures(configurable);
                }
            }
        }
        for (AbstractKafkaListenerContainerFactory<?, ?, ?> factory : factories) {
            subscribeLaterContainers(factory);
        }
    }

    /** Returns null if the container has no transactions. The property's name depends on the version. */
    static PlatformTransactionManager transactionsOf(AbstractMessageListenerContainer<?, ?> container) {
        return (PlatformTransactionManager) Stream
                .of(KafkaFields.KAFKA_TRANSACTION_MANAGER, KafkaFields.TRANSACTION_MANAGER)
                .map(field -> field.get(container.getContainerProperties()))
                .filter(Objects::nonNull).findFirst().orElse(null);
    }

    @SuppressWarnings("unchecked")
    private void subscribeLaterContainers(AbstractKafkaListenerContainerFactory<?, ?, ?> untyped) {
        var factory = (AbstractKafkaListenerContainerFactory<AbstractMessageListenerContainer<Object, Object>, Object,
                Object>) untyped;
        var own = (ContainerCustomizer<Object, Object, AbstractMessageListenerContainer<Object, Object>>)
                KafkaFields.CUSTOMIZER.get(factory);
        factory.setContainerCustomizer(container -> {
            if (own != null) {
                own.configure(container);
            }
            // The application sets up the other containers of a factory itself.
            if (container.getContainerProperties().getMessageListener() != null) {
                subscriptions.closeUnregistered(KafkaSubscription.class,
                        registries.stream().flatMap(registry -> registry.getListenerContainers().stream()).toList());
                subscribe(container);
                routeFailures(container);
            }
        });
    }

    /** Makes each record known to the protected methods, if the container has any and is not one for batches. */
    @SuppressWarnings("unchecked")
    private void subscribe(AbstractMessageListenerContainer<?, ?> untyped) {
        var container = (AbstractMessageListenerContainer<Object, Object>) untyped;
        ContainerProperties properties = container.getContainerProperties();
        Object listener = properties.getMessageListener();
        while (listener instanceof DelegatingMessageListener<?> outer) {
            listener = outer.getDelegate();
        }
        ListenerAdapter adapter = new ListenerAdapter(listener, KafkaFields.ADAPTER);
        List<ListenerMethod> methods = adapter.protectedMethods(subscriptions);
        if (methods.isEmpty() || !(listener instanceof AcknowledgingConsumerAwareMessageListener)) {
            Subscriptions.requireNamedKeys(methods, "it takes batches");
            return;
        }
        adapter.keepFromErrorHandler(subscriptions);
        adapter.beans().forEach(KafkaSeeks::watch);
        RecordInterceptor<Object, Object> own = Objects.requireNonNullElse((RecordInterceptor<Object, Object>)
                KafkaFields.RECORD_INTERCEPTOR.get(container), (record, consumer) -> record);
        var setup = new KafkaSubscription.Setup(container, subscriptions, own, adapter.hasErrorHandler()
                || container.getCommonErrorHandler() != null || recoversAfterRollback(container));
        Map<String, KafkaSubscription> topics = new ConcurrentHashMap<>();
        Function<String, KafkaSubscription> open =
                topic -> subscriptions.open(new KafkaSubscription(setup, topic), methods);
        Stream.concat(Stream.ofNullable(properties.getTopics()).flatMap(Arrays::stream),
                Stream.ofNullable(properties.getTopicPartitions()).flatMap(Arrays::stream)
                        .map(TopicPartitionOffset::getTopic)).forEach(topic -> topics.computeIfAbsent(topic, open));
        container.setRecordInterceptor(new CompositeRecordInterceptor<>(new RecordInterceptor<>() {
            @Override
            public ConsumerRecord<Object, Object> intercept(ConsumerRecord<Object, Object> record,
                                                            Consumer<Object, Object> consumer) {
                Delivery.CURRENT.set(new KafkaDelivery(topics.computeIfAbsent(record.topic(), open), record, false));
                return record;
            }

            @Override
            public void afterRecord(ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer) {
                Delivery.CURRENT.remove();
            }

            @Override
            public void clearThreadState(Consumer<?, ?> consumer) {
                Delivery.CURRENT.remove();
            }
        }, own));
    }

    /** Spring's default recoverer only logs the record. */
    private static boolean recoversAfterRollback(AbstractMessageListenerContainer<?, ?> container) {
        Function<Object, Optional<Class<?>>> recoverer = processor -> Optional.ofNullable(
                KafkaFields.RECOVERER.get(KafkaFields.FAILURE_TRACKER.get(processor))).map(Object::getClass);
        return transactionsOf(container) != null && !recoverer.apply(new DefaultAfterRollbackProcessor<>())
                .equals(recoverer.apply(KafkaFields.AFTER_ROLLBACK_PROCESSOR.get(container)));
    }

    private void routeFailures(AbstractMessageListenerContainer<?, ?> container) {
        boolean transactional = transactionsOf(container) != null;
        CommonErrorHandler own = container.getCommonErrorHandler();
        if (own != null || !transactional) {
            CommonErrorHandler others = own != null ? own : new DefaultErrorHandler();
            DefaultErrorHandler keep = new DefaultErrorHandler(FOREVER);
            // No cause, such as a ClassCastException, may end the retries.
            keep.setClassifications(Map.of(), true);
            keep.setBackOffFunction((record, failure) -> KeptMessage.causes(failure) ? AT_ONCE : FOREVER);
            keep.setSeekAfterError(others.seeksAfterHandling());
            container.setCommonErrorHandler(route(container, CommonErrorHandler.class, keep, others));
        }
        if (transactional) {
            DefaultAfterRollbackProcessor<?, ?> keep = new DefaultAfterRollbackProcessor<>(FOREVER);
            keep.setClassifications(Map.of(), true);
            keep.setBackOffFunction((record, failure) -> KeptMessage.causes(failure) ? AT_ONCE : FOREVER);
            KafkaFields.AFTER_ROLLBACK_PROCESSOR.set(container, route(container, AfterRollbackProcessor.class, keep,
                    KafkaFields.AFTER_ROLLBACK_PROCESSOR.get(container)));
        }
    }

    /** Returns a handler that passes each call to one of the two, chosen by the exception among its arguments. */
    private <T> T route(MessageListenerContainer container, Class<T> type, Object keep, Object others) {
        ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) call -> {
            if (FOR_BOTH.contains(call.getMethod().getName())) {
                AopUtils.invokeJoinpointUsingReflection(keep, call.getMethod(), call.getArguments());
            }
            Optional<Throwable> kept = Arrays.stream(call.getArguments()).filter(Throwable.class::isInstance)
                    .map(Throwable.class::cast)
                    .filter(failure -> subscriptions.redeliveryOf(failure) != Redelivery.ERROR_HANDLER).findFirst();
            Object[] arguments = call.getArguments().clone();
            kept.ifPresent(failure -> subscriptions.heldCalls().causeOf(failure).ifPresentOrElse(
                    held -> holdBack(container, arguments, held, failure),
                    () -> subscriptions.repeatsListenerAfter(failure)));
            return AopUtils.invokeJoinpointUsingReflection(kept.isPresent() ? keep : others, call.getMethod(),
                    arguments);
        });
        return type.cast(proxy.getProxy(type.getClassLoader()));
    }

    /** An error handler gets the failed record, a list that begins with it, or a task that tries its batch again. */
    private void holdBack(MessageListenerContainer container, Object[] arguments, HeldCalls.Held held,
                          Throwable failure) {
        for (int i = 0; i < arguments.length; i++) {
            Object first = arguments[i] instanceof List<?> list && !list.isEmpty() ? list.get(0) : arguments[i];
            if (first instanceof ConsumerRecord<?, ?> record) {
                TopicPartition partition = new TopicPartition(record.topic(), record.partition());
                container.pausePartition(partition);
                resumeWhenSettled(container, partition, held);
            } else if (first instanceof Runnable retry) {
                arguments[i] = (Runnable) () -> {
                    if (held.remains()) {
                        ReflectionUtils.rethrowRuntimeException(failure);
                    }
                    retry.run();
                };
            }
        }
    }

    private void resumeWhenSettled(MessageListenerContainer container, TopicPartition partition, HeldCalls.Held held) {
        CompletableFuture.supplyAsync(() -> container.isRunning() && !subscriptions.isClosing() && held.remains(),
                CompletableFuture.delayedExecutor(Redelivery.PAUSE_MILLIS, TimeUnit.MILLISECONDS))
                .whenComplete((remains, failure) -> {
                    if (Boolean.TRUE.equals(remains)) {
                        resumeWhenSettled(container, partition, held);
                    } else {
                        container.resumePartition(partition);
                    }
                });
    }
}
