// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.kafka;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.nebis.engine.BrokerMessage;
import io.nebis.engine.NativeDelivery;
import io.nebis.jni.Header;
import io.nebis.spring.arguments.ArgumentJson;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.KeptMessage;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.Redelivery;
import io.nebis.spring.support.Supertypes;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Bytes;

/** A Kafka record, after the application's deserializers. */
final class KafkaDelivery extends Delivery {
    private static final ArgumentJson KEYS = new ArgumentJson();
    private static final ObjectMapper JSON = new ObjectMapper();

    private final KafkaSubscription subscription;
    private final ConsumerRecord<?, ?> record;
    private boolean isRewound;

    KafkaDelivery(KafkaSubscription subscription, ConsumerRecord<?, ?> record, boolean resent) {
        super(subscription, resent);
        this.subscription = subscription;
        this.record = record;
    }

    @Override
    protected BrokerMessage describe(ListenerMethod method) {
        String partition = record.topic() + "/" + record.partition();
        // Producers often make a random record key for each send, which a business key is meant to see through.
        BrokerMessage message = new BrokerMessage(BrokerMessage.Broker.KAFKA, partition + "@" + record.offset())
                .address(record.topic(), method.ownKey() ? null : recordKey(), type())
                .id(null, method.keyedById() ? body() : null)
                .offset(method.windowed() ? null : partition, record.offset(), record.timestamp());
        record.headers().forEach(header -> message.header(header.key(), header.value()));
        return message;
    }

    @Override
    protected void park(List<Header> added) throws Exception {
        subscription.deadLetters().park(partition(), record.offset(), added);
    }

    @Override
    public void sought(String partition, long offset) {
        if (partition().toString().equals(partition)) {
            isRewound = offset <= record.offset();
        }
    }

    @Override
    protected boolean isRewound() {
        return isRewound;
    }

    @Override
    protected Object afterParking(Call call) {
        return call.skip();
    }

    @Override
    public KeptMessage keep(NativeDelivery.Action action, long delayMillis) {
        if (!isResent()) {
            subscription.pause(partition(), delayMillis > 0 ? delayMillis : Redelivery.PAUSE_MILLIS);
        }
        return super.keep(action, delayMillis);
    }

    private TopicPartition partition() {
        return new TopicPartition(record.topic(), record.partition());
    }

    private Object recordKey() {
        Object key = record.key();
        if (key == null || key instanceof byte[] || key instanceof CharSequence || key instanceof Number) {
            return key;
        }
        try {
            return KEYS.digest(KEYS.tree(key));
        } catch (IOException | IllegalArgumentException e) {
            return null; // it has no stable form, so it does not count
        }
    }

    /** Spring's JSON deserializer removes the type header, so the value's class stands for it. */
    private String type() {
        Object value = record.value();
        return value == null || value.getClass().isArray() || Supertypes.isJdk(value.getClass())
                || Proxy.isProxyClass(value.getClass()) ? null : value.getClass().getSimpleName();
    }

    /** Returns as much of the body as a structured CloudEvent's id needs, or null. */
    private byte[] body() {
        Object value = record.value() instanceof Bytes bytes ? bytes.get() : record.value();
        if (value instanceof Map<?, ?> members) {
            var attributes = JSON.createObjectNode();
            members.forEach((name, member) -> {
                if (member instanceof String text) {
                    attributes.put(String.valueOf(name), text);
                }
            });
            return BrokerMessage.bytes(attributes);
        }
        return value instanceof byte[] || value instanceof String || "ObjectNode".equals(type())
                ? BrokerMessage.bytes(value) : null;
    }
}
