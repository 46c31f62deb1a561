// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Keeps Kafka records that Nebis cannot answer yet. Spring's default error handler would skip such a record after ten
 * quick attempts. All other failures still go to the application's handler.
 */
final class KafkaRedelivery implements SmartLifecycle {
    private static final BackOff FOREVER = new FixedBackOff(Redelivery.PAUSE_MILLIS, FixedBackOff.UNLIMITED_ATTEMPTS);
    private static final BackOff NEVER = new FixedBackOff(0, 0);

    private final ObjectProvider<KafkaListenerEndpointRegistry> registries;
    private final Redelivery.OnUnknown onUnknown;
    private volatile boolean installed;

    KafkaRedelivery(ObjectProvider<KafkaListenerEndpointRegistry> registries, Redelivery.OnUnknown onUnknown) {
        this.registries = registries;
        this.onUnknown = onUnknown;
    }

    @Override
    public void start() {
        for (KafkaListenerEndpointRegistry registry : registries) {
            for (MessageListenerContainer container : registry.getListenerContainers()) {
                if (container instanceof AbstractMessageListenerContainer<?, ?> configurable) {
                    install(configurable);
                }
            }
        }
        installed = true;
    }

    private void install(AbstractMessageListenerContainer<?, ?> container) {
        ContainerProperties properties = container.getContainerProperties();
        boolean transactional = properties.getKafkaAwareTransactionManager() != null;
        CommonErrorHandler own = container.getCommonErrorHandler();
        if (own != null || !transactional) {
            CommonErrorHandler others = own != null ? own : new DefaultErrorHandler();
            container.setCommonErrorHandler(route(CommonErrorHandler.class, others,
                    handler(FOREVER, others, properties), handler(NEVER, others, properties)));
        }
        if (transactional) {
            // The container has no public getter for it.
            DirectFieldAccessor fields = new DirectFieldAccessor(container);
            fields.setPropertyValue("afterRollbackProcessor", route(AfterRollbackProcessor.class,
                    fields.getPropertyValue("afterRollbackProcessor"), new DefaultAfterRollbackProcessor<>(FOREVER),
                    new DefaultAfterRollbackProcessor<>(ignore(), NEVER)));
        }
    }

    private static DefaultErrorHandler handler(BackOff backOff, CommonErrorHandler like,
                                               ContainerProperties properties) {
        DefaultErrorHandler handler = new DefaultErrorHandler(ignore()::accept, backOff);
        // No cause, such as a ClassCastException, may end the retries.
        handler.setClassifications(Map.of(), true);
        handler.setSeekAfterError(like.seeksAfterHandling());
        handler.setCommitRecovered(properties.getAckMode() == ContainerProperties.AckMode.MANUAL_IMMEDIATE);
        return handler;
    }

    private static BiConsumer<ConsumerRecord<?, ?>, Exception> ignore() {
        return (record, failure) -> { };
    }

    /** Returns a handler that passes each call to one of three, chosen by the exception among its arguments. */
    private <T> T route(Class<T> type, Object others, Object keep, Object acknowledge) {
        ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) call -> {
            Throwable failure = Arrays.stream(call.getArguments()).filter(Throwable.class::isInstance)
                    .map(Throwable.class::cast).findFirst().orElse(null);
            if (Set.of("onPartitionsAssigned", "clearThreadState").contains(call.getMethod().getName())) {
                AopUtils.invokeJoinpointUsingReflection(keep, call.getMethod(), call.getArguments());
            }
            Object target = switch (Redelivery.of(failure, onUnknown)) {
                case WAIT, HOLD -> keep;
                case ACKNOWLEDGE -> acknowledge;
                case ERROR_HANDLER -> others;
            };
            return AopUtils.invokeJoinpointUsingReflection(target, call.getMethod(), call.getArguments());
        });
        return type.cast(proxy.getProxy(type.getClassLoader()));
    }

    @Override
    public void stop() {
        // The handlers stay installed, so a restart of the context does not wrap them again.
    }

    @Override
    public boolean isRunning() {
        return installed;
    }

    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;  // before any container starts
    }
}
