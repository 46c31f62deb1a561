// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.kafka;

import io.nebis.engine.BrokerMessage;
import io.nebis.engine.NativeConsumer;
import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.Subscription;
import io.nebis.spring.listener.delivery.Subscriptions;
import io.nebis.spring.support.PrivateField;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.Deserializer;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** One topic of a Kafka container. */
final class KafkaSubscription extends Subscription {
    private static final Pattern POSITION = Pattern.compile("(.+)/(\\d+)@(\\d+)");
    /** For a parked record, whose listener must not move the container's offsets. */
    private static final Consumer<Object, Object> NO_CONSUMER = idleConsumer();

    /**
     * A container as the application has configured it.
     *
     * @param interceptor the application's, or one that does nothing
     */
    record Setup(AbstractMessageListenerContainer<Object, Object> container, Subscriptions subscriptions,
                 RecordInterceptor<Object, Object> interceptor, boolean ownErrorHandling) {
        ConsumerFactory<?, ?> factory() {
            return (ConsumerFactory<?, ?>) KafkaFields.CONSUMER_FACTORY.get(container);
        }

        Map<String, Object> properties() {
            Map<String, Object> all = new HashMap<>(factory().getConfigurationProperties());
            Properties own = container.getContainerProperties().getKafkaConsumerProperties();
            own.stringPropertyNames().forEach(name -> all.put(name, own.getProperty(name)));
            own.forEach((name, value) -> all.put(name.toString(), value));
            return all;
        }

        String group() {
            return StringUtils.hasText(container.getGroupId()) ? container.getGroupId()
                    : Objects.toString(properties().get("group.id"), "nebis");
        }
    }

    private final Setup setup;
    private final AbstractMessageListenerContainer<Object, Object> container;
    private final KafkaDeadLetters deadLetters;
    /** By "key" and "value". Made when the first parked record needs them. */
    private final Map<String, Deserializer<?>> deserializers = new ConcurrentHashMap<>();

    KafkaSubscription(Setup setup, String topic) {
        super(BrokerMessage.Broker.KAFKA, setup.group(),
                topic + "." + setup.group().replaceAll("[^\\w.-]", "_") + ".dead-letter");
        this.setup = setup;
        container = setup.container();
        deadLetters = new KafkaDeadLetters(setup::properties, setup.group(), deadLetter());
    }

    KafkaDeadLetters deadLetters() {
        return deadLetters;
    }

    /** The consumer keeps polling meanwhile, so it stays in its group and serves its other partitions. */
    void pause(TopicPartition partition, long millis) {
        if (container.isRunning() && !container.getContainerFor(partition.topic(), partition.partition())
                .isPartitionPauseRequested(partition)) {
            container.pausePartition(partition);
            CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> container.resumePartition(partition));
        }
    }

    @Override
    protected Object container() {
        return container;
    }

    @Override
    protected boolean hasOwnErrorHandling() {
        return setup.ownErrorHandling();
    }

    @Override
    protected boolean isTransactional() {
        return transactions() != null;
    }

    @Override
    protected boolean isStopping() {
        return setup.subscriptions().isClosing() || !container.isRunning();
    }

    @Override
    public boolean isRunning() {
        return !isStopping() && !container.isPauseRequested();
    }

    @Override
    protected void disconnect() {
        deadLetters.close();
    }

    @Override
    protected void readParked(NativeConsumer.Review review) throws Exception {
        deadLetters.review(copy -> {
            List<Header> added = Arrays.stream(copy.headers().toArray()).filter(one -> one.key().startsWith(ADDED))
                    .map(one -> new Header(one.key(), text(copy, one.key()))).toList();
            return review.removes(added, () -> resend(original(copy)));
        });
    }

    private PlatformTransactionManager transactions() {
        return KafkaRedelivery.transactionsOf(container);
    }

    @SuppressWarnings("unchecked")
    private void resend(ConsumerRecord<Object, Object> record) {
        var listener = (AcknowledgingConsumerAwareMessageListener<Object, Object>)
                container.getContainerProperties().getMessageListener();
        RecordInterceptor<Object, Object> interceptor = setup.interceptor();
        Delivery.CURRENT.set(new KafkaDelivery(this, record, true));
        KafkaUtils.setConsumerGroupId(setup.group());
        interceptor.setupThreadState(NO_CONSUMER);
        try {
            ConsumerRecord<Object, Object> passed = interceptor.intercept(record, NO_CONSUMER);
            Runnable call = () -> listener.onMessage(passed, () -> { }, NO_CONSUMER);
            if (passed != null && isTransactional()) {
                new TransactionTemplate(transactions()).executeWithoutResult(status -> call.run());
            } else if (passed != null) {
                call.run();
            }
            interceptor.success(record, NO_CONSUMER);
        } catch (RuntimeException e) {
            interceptor.failure(record, e, NO_CONSUMER);
            throw e;
        } finally {
            interceptor.afterRecord(record, NO_CONSUMER);
            interceptor.clearThreadState(NO_CONSUMER);
            KafkaUtils.clearConsumerGroupId();
        }
    }

    private ConsumerRecord<Object, Object> original(ConsumerRecord<byte[], byte[]> copy) {
        Matcher position = POSITION.matcher(text(copy, "nebis-position"));
        if (!position.matches()) {
            throw new IllegalArgumentException("its header nebis-position is not topic/partition@offset");
        }
        Headers headers = new RecordHeaders(Arrays.stream(copy.headers().toArray())
                .filter(header -> !header.key().startsWith(ADDED)).toList());
        String topic = position.group(1);
        return new ConsumerRecord<>(topic, Integer.parseInt(position.group(2)), Long.parseLong(position.group(3)),
                Long.parseLong(text(copy, KafkaDeadLetters.TIMESTAMP)), TimestampType.CREATE_TIME,
                copy.serializedKeySize(), copy.serializedValueSize(), deserialize("key", topic, headers, copy.key()),
                deserialize("value", topic, headers, copy.value()), headers, Optional.empty());
    }

    private Object deserialize(String part, String topic, Headers headers, byte[] bytes) {
        Object value = bytes == null ? null
                : deserializers.computeIfAbsent(part, this::deserializer).deserialize(topic, headers, bytes);
        // An ErrorHandlingDeserializer reports a failure in a header, and returns null.
        if (value == null && headers.lastHeader("springDeserializerException" + StringUtils.capitalize(part)) != null) {
            throw new IllegalArgumentException("its " + part + " cannot be deserialized");
        }
        return value;
    }

    private Deserializer<?> deserializer(String part) {
        boolean key = "key".equals(part);
        ConsumerFactory<?, ?> factory = setup.factory();
        PrivateField supplier = key ? KafkaFields.KEY_DESERIALIZER : KafkaFields.VALUE_DESERIALIZER;
        Deserializer<?> made = supplier.get(factory) instanceof Supplier<?> own ? (Deserializer<?>) own.get() : null;
        if (made != null && Boolean.FALSE.equals(KafkaFields.CONFIGURES_DESERIALIZERS.get(factory))) {
            return made;
        }
        if (made == null) {
            Object named = setup.properties().get(part + ".deserializer");
            Class<?> type = named instanceof Class<?> given ? given
                    : ClassUtils.resolveClassName(String.valueOf(named).strip(), null);
            made = (Deserializer<?>) BeanUtils.instantiateClass(type);
        }
        made.configure(setup.properties(), key);
        return made;
    }

    private static String text(ConsumerRecord<?, ?> copy, String name) {
        var header = copy.headers().lastHeader(name);
        return header == null || header.value() == null ? "" : new String(header.value(), StandardCharsets.UTF_8);
    }

    @SuppressWarnings("unchecked")
    private static Consumer<Object, Object> idleConsumer() {
        return ProxyFactory.getProxy(Consumer.class, (MethodInterceptor) call -> {
            Class<?> type = call.getMethod().getReturnType();
            return type == Set.class ? Set.of() : type == Map.class ? Map.of() : null;
        });
    }
}
