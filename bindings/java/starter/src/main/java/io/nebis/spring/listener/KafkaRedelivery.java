// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.CommonErrorHandler;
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
    private static final Set<String> FOR_BOTH = Set.of("onPartitionsAssigned", "clearThreadState");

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
        boolean transactional = container.getContainerProperties().getKafkaAwareTransactionManager() != null;
        CommonErrorHandler own = container.getCommonErrorHandler();
        if (own != null || !transactional) {
            CommonErrorHandler others = own != null ? own : new DefaultErrorHandler();
            DefaultErrorHandler keep = new DefaultErrorHandler(FOREVER);
            // No cause, such as a ClassCastException, may end the retries.
            keep.setClassifications(Map.of(), true);
            keep.setSeekAfterError(others.seeksAfterHandling());
            container.setCommonErrorHandler(route(CommonErrorHandler.class, keep, others));
        }
        if (transactional) {
            DefaultAfterRollbackProcessor<?, ?> keep = new DefaultAfterRollbackProcessor<>(FOREVER);
            keep.setClassifications(Map.of(), true);
            // The container has no public getter for it.
            DirectFieldAccessor fields = new DirectFieldAccessor(container);
            fields.setPropertyValue("afterRollbackProcessor",
                    route(AfterRollbackProcessor.class, keep, fields.getPropertyValue("afterRollbackProcessor")));
        }
    }

    /** Returns a handler that passes each call to one of the two, chosen by the exception among its arguments. */
    private <T> T route(Class<T> type, Object keep, Object others) {
        ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) call -> {
            if (FOR_BOTH.contains(call.getMethod().getName())) {
                AopUtils.invokeJoinpointUsingReflection(keep, call.getMethod(), call.getArguments());
            }
            boolean kept = Arrays.stream(call.getArguments()).anyMatch(argument -> argument instanceof Throwable failure
                    && Redelivery.of(failure, onUnknown) != Redelivery.ERROR_HANDLER);
            return AopUtils.invokeJoinpointUsingReflection(kept ? keep : others, call.getMethod(), call.getArguments());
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
