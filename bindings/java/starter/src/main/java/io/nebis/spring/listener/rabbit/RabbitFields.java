// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rabbit;

import com.rabbitmq.client.Channel;
import io.nebis.spring.listener.delivery.ListenerAdapter;
import io.nebis.spring.support.PrivateField;
import java.lang.reflect.Method;
import java.util.List;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.util.ReflectionUtils;

/** The private fields, and one protected method, of Spring AMQP that Nebis uses. */
public final class RabbitFields {
    private static final String PACKAGE = "org.springframework.amqp.rabbit.listener.";
    private static final String CONTAINER = PACKAGE + "AbstractMessageListenerContainer";
    private static final String LISTENER_ADAPTER = PACKAGE + "adapter.MessagingMessageListenerAdapter";
    private static final String[] HANDLER_ADAPTER = moved("adapter.HandlerAdapter");
    private static final String[] DEFAULT_ERROR_HANDLER = moved("ConditionalRejectingErrorHandler");

    static final List<String> DEFAULT_ERROR_HANDLERS = List.of(DEFAULT_ERROR_HANDLER);
    static final PrivateField EXCEPTION_STRATEGY = PrivateField.of("exceptionStrategy", DEFAULT_ERROR_HANDLER);

    static final PrivateField CUSTOMIZER = PrivateField.of("containerCustomizer",
            "org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory");

    static final PrivateField ADVICE_CHAIN = PrivateField.of("adviceChain", CONTAINER);
    static final PrivateField DEBATCHES = PrivateField.of("deBatchingEnabled", CONTAINER);
    static final PrivateField ERROR_HANDLER = PrivateField.of("errorHandler", CONTAINER);
    static final PrivateField LISTENER = PrivateField.of("messageListener", CONTAINER);
    static final PrivateField POST_PROCESSORS = PrivateField.of("afterReceivePostProcessors", CONTAINER);
    static final PrivateField PREFETCH = PrivateField.of("prefetchCount", CONTAINER);
    static final PrivateField PROPERTIES_CONVERTER = PrivateField.of("messagePropertiesConverter", CONTAINER);
    static final PrivateField REQUEUES_REJECTED = PrivateField.of("defaultRequeueRejected", CONTAINER);
    static final PrivateField SHUTDOWN_TIMEOUT = PrivateField.of("shutdownTimeout", CONTAINER);
    static final PrivateField TRANSACTION_MANAGER = PrivateField.of("transactionManager", CONTAINER);

    static final PrivateField ADAPTER_HANDLER = PrivateField.of("handlerAdapter", LISTENER_ADAPTER);
    static final PrivateField ADAPTER_ERROR_HANDLER = PrivateField.of("errorHandler", LISTENER_ADAPTER);
    static final PrivateField RETURNS_EXCEPTIONS = PrivateField.of("returnExceptions", LISTENER_ADAPTER);
    static final PrivateField SINGLE_METHOD = PrivateField.of("invokerHandlerMethod", HANDLER_ADAPTER);
    static final PrivateField DELEGATING_HANDLER = PrivateField.of("delegatingHandler", HANDLER_ADAPTER);
    static final PrivateField METHODS = PrivateField.of("handlers", moved("adapter.DelegatingInvocableHandler"));

    static final ListenerAdapter.Fields ADAPTER = new ListenerAdapter.Fields(ADAPTER_HANDLER, ADAPTER_ERROR_HANDLER,
            SINGLE_METHOD, DELEGATING_HANDLER, METHODS);

    private RabbitFields() { }

    /** Returns the container's method that calls the listener through its advice. */
    public static Method invokeListener() {
        Method method = ReflectionUtils.findMethod(AbstractMessageListenerContainer.class, "invokeListener",
                Channel.class, Object.class);
        if (method == null) {
            throw PrivateField.unsupported(CONTAINER, "method 'invokeListener'");
        }
        ReflectionUtils.makeAccessible(method);
        return method;
    }

    /** Version 4.1 has moved these classes, and has left subclasses in the old package. */
    private static String[] moved(String name) {
        return new String[] {PACKAGE + name, "org.springframework.amqp.listener." + name};
    }
}
