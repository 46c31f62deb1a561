// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.spring.support.PrivateField;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.messaging.handler.HandlerMethod;

/** Reads the adapter through which Spring Kafka or Spring AMQP calls annotated methods. It has no public getters. */
public final class ListenerAdapter {
    /** The fields that both libraries have, under different names. */
    public record Fields(PrivateField handler, PrivateField errorHandler, PrivateField singleMethod,
                         PrivateField delegatingHandler, PrivateField methods) { }

    private final Object adapter;
    private final Fields fields;

    public ListenerAdapter(Object adapter, Fields fields) {
        this.adapter = adapter;
        this.fields = fields;
    }

    public List<ListenerMethod> protectedMethods(Subscriptions subscriptions) {
        return handlers().flatMap(handler -> subscriptions.methodsOf(handler.getBean()).stream().filter(one ->
                one.method().equals(AopUtils.getMostSpecificMethod(handler.getMethod(), one.targetClass())))).toList();
    }

    public Stream<Object> beans() {
        return handlers().map(HandlerMethod::getBean);
    }

    private Stream<HandlerMethod> handlers() {
        Object called = fields.handler().get(adapter);
        List<Object> handlers = new ArrayList<>();
        handlers.add(fields.singleMethod().get(called));
        if (fields.methods().get(fields.delegatingHandler().get(called)) instanceof List<?> several) {
            handlers.addAll(several);
        }
        return handlers.stream().filter(Objects::nonNull).map(HandlerMethod.class::cast);
    }

    /** Returns whether the annotation names an error handler. */
    public boolean hasErrorHandler() {
        return fields.errorHandler().get(adapter) != null;
    }

    /** The annotation's error handler would acknowledge a message that must wait, so it does not get those. */
    public void keepFromErrorHandler(Subscriptions subscriptions) {
        Object own = fields.errorHandler().get(adapter);
        if (own == null) {
            return;
        }
        ProxyFactory proxy = new ProxyFactory(own);
        proxy.addAdvice((MethodInterceptor) call -> {
            for (Object argument : call.getArguments()) {
                if (argument instanceof Throwable failure && subscriptions.redeliveryOf(failure) == Redelivery.WAIT) {
                    throw failure;
                }
            }
            return call.proceed();
        });
        fields.errorHandler().set(adapter, proxy.getProxy());
    }
}
