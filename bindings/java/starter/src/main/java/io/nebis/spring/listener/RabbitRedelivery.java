// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import com.rabbitmq.client.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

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
        }
        return bean;
    }

    private Object outermost(MethodInvocation delivery) throws Throwable {
        try {
            Object result = delivery.proceed();
            if (toRequeue.get() != null) {
                throw new ImmediateRequeueAmqpException("Nebis has no outcome for this message yet", toRequeue.get());
            }
            return result;
        } finally {
            toRequeue.remove();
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
                if (redelivery == Redelivery.ACKNOWLEDGE) {
                    return null;
                }
                // A short wait happens here, because each requeue counts against a quorum queue's delivery limit.
                // An unknown outcome may last for hours, so that message makes room for others.
                if (!pause() || redelivery == Redelivery.HOLD || !((Channel) delivery.getArguments()[0]).isOpen()) {
                    toRequeue.set(failure);
                    return null;
                }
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
