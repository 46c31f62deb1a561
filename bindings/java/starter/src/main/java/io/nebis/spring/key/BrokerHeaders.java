// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.support.Accessors;
import io.nebis.spring.support.Supertypes;
import java.util.Collection;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.util.StringUtils;

/** Reads the properties and ids of RocketMQ, JMS and Pulsar messages. The ids have the names that Spring gives them. */
final class BrokerHeaders {
    private static final String ROCKETMQ = "org.apache.rocketmq.common.message.Message";
    private static final String ROCKETMQ_VIEW = "org.apache.rocketmq.client.apis.message.MessageView";
    private static final String JMS = "jakarta.jms.Message";
    private static final String PULSAR = "org.apache.pulsar.client.api.Message";
    static final Set<String> TYPES = Set.of(ROCKETMQ, ROCKETMQ_VIEW, JMS, PULSAR);
    /** Parameters that accompany a list of messages. */
    static final Set<String> BATCH_CONTEXTS = Set.of(
            "org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext",
            "org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyContext");

    private BrokerHeaders() { }

    /** Adds nothing unless the argument is a message or a batch of one. */
    static void read(Object argument, Map<String, Object> headers) {
        Object message = argument instanceof List<?> batch && batch.size() == 1 ? batch.get(0) : argument;
        if (message == null || !Supertypes.include(message.getClass(), TYPES)) {
            return;
        }
        Set<String> types = Supertypes.of(message.getClass()).keySet();
        if (types.contains(JMS)) {
            for (Object name : Collections.list((Enumeration<?>) Accessors.call(message, "getPropertyNames"))) {
                headers.put(name.toString(), Accessors.call(message, "getObjectProperty", name));
            }
            headers.put("jms_messageId", Accessors.call(message, "getJMSMessageID"));
            headers.put("jms_correlationId", Accessors.call(message, "getJMSCorrelationID"));
            return;
        }
        if (Accessors.call(message, "getProperties") instanceof Map<?, ?> properties) {
            properties.forEach((name, value) -> headers.put(name.toString(), value));
        }
        if (types.contains(PULSAR)) {
            headers.put("pulsar_message_key", Accessors.call(message, "getKey"));
            return;
        }
        if (types.contains(ROCKETMQ_VIEW)) {
            Collection<?> keys = (Collection<?>) Accessors.call(message, "getKeys");
            headers.put("KEYS", keys.isEmpty() ? null : StringUtils.collectionToDelimitedString(keys, " "));
            headers.put("UNIQ_KEY", Accessors.call(message, "getMessageId"));
        }
        headers.put("rocketmq_KEYS", headers.get("KEYS"));
        headers.put("rocketmq_MESSAGE_ID", headers.get("UNIQ_KEY"));
    }
}
