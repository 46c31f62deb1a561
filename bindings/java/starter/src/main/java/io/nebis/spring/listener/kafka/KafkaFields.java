// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.kafka;

import io.nebis.spring.listener.delivery.ListenerAdapter;
import io.nebis.spring.support.PrivateField;

/** The private fields of Spring Kafka that Nebis uses. */
public final class KafkaFields {
    private static final String PACKAGE = "org.springframework.kafka.listener.";
    private static final String CONTAINER = PACKAGE + "AbstractMessageListenerContainer";
    private static final String PROPERTIES = PACKAGE + "ContainerProperties";
    private static final String HANDLER_ADAPTER = PACKAGE + "adapter.HandlerAdapter";
    private static final String FACTORY = "org.springframework.kafka.core.DefaultKafkaConsumerFactory";

    static final PrivateField CUSTOMIZER = PrivateField.of("containerCustomizer",
            "org.springframework.kafka.config.AbstractKafkaListenerContainerFactory");

    static final PrivateField CONSUMER_FACTORY = PrivateField.of("consumerFactory", CONTAINER);
    static final PrivateField RECORD_INTERCEPTOR = PrivateField.of("recordInterceptor", CONTAINER);
    static final PrivateField AFTER_ROLLBACK_PROCESSOR = PrivateField.of("afterRollbackProcessor", CONTAINER);

    /** Version 3.2 has added the first of these, and has deprecated the second. */
    static final PrivateField KAFKA_TRANSACTION_MANAGER =
            PrivateField.ofOptionalProperty("kafkaAwareTransactionManager", PROPERTIES);
    static final PrivateField TRANSACTION_MANAGER = PrivateField.ofOptionalProperty("transactionManager", PROPERTIES);

    static final PrivateField FAILURE_TRACKER = PrivateField.of("failureTracker", PACKAGE + "FailedRecordProcessor");
    static final PrivateField RECOVERER = PrivateField.of("recoverer", PACKAGE + "FailedRecordTracker");

    static final PrivateField KEY_DESERIALIZER = PrivateField.of("keyDeserializerSupplier", FACTORY);
    static final PrivateField VALUE_DESERIALIZER = PrivateField.of("valueDeserializerSupplier", FACTORY);
    static final PrivateField CONFIGURES_DESERIALIZERS = PrivateField.of("configureDeserializers", FACTORY);

    static final PrivateField ADAPTER_HANDLER =
            PrivateField.of("handlerMethod", PACKAGE + "adapter.MessagingMessageListenerAdapter");
    static final PrivateField ADAPTER_ERROR_HANDLER =
            PrivateField.of("errorHandler", PACKAGE + "adapter.RecordMessagingMessageListenerAdapter");
    static final PrivateField SINGLE_METHOD = PrivateField.of("invokerHandlerMethod", HANDLER_ADAPTER);
    static final PrivateField DELEGATING_HANDLER = PrivateField.of("delegatingHandler", HANDLER_ADAPTER);
    static final PrivateField METHODS = PrivateField.of("handlers", PACKAGE + "adapter.DelegatingInvocableHandler");

    static final ListenerAdapter.Fields ADAPTER = new ListenerAdapter.Fields(ADAPTER_HANDLER, ADAPTER_ERROR_HANDLER,
            SINGLE_METHOD, DELEGATING_HANDLER, METHODS);

    private KafkaFields() { }
}
