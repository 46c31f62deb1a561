// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rocketmq;

import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.Subscription;
import io.nebis.spring.support.Causes;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ReflectionUtils;

/** A dead-letter topic, and the group of the same name that reads it. Both use the login of the listener's consumer. */
@SuppressWarnings("deprecation") // only the older classes give access to that login, and read up to a known offset
final class RocketMqDeadLetters {
    static final String SHARDING_KEY = "__SHARDINGKEY";

    private static final String GROUP = "nebis-message-group";
    private static final String TIMESTAMP = "nebis-timestamp";
    /** The broker would act again on the other system properties, such as a delay. */
    private static final Set<String> COPIED_SYSTEM_PROPERTIES =
            Set.of("KEYS", "TAGS", "UNIQ_KEY", "CORRELATION_ID", "REPLY_TO_CLIENT", "TTL");
    private static final int BATCH = 32;

    private final DefaultMQPushConsumer consumer;
    private final String name;

    RocketMqDeadLetters(DefaultMQPushConsumer consumer, String name) {
        this.consumer = consumer;
        this.name = name;
    }

    static MessageExt originalOf(MessageExt copy) {
        MessageExt original = BeanUtils.instantiateClass(copy.getClass());
        ReflectionUtils.shallowCopyFieldState(copy, original);
        Map<String, String> properties = new HashMap<>(copy.getProperties());
        Optional.ofNullable(properties.get(GROUP)).ifPresent(group -> properties.put(SHARDING_KEY, group));
        properties.keySet().removeIf(key -> key.startsWith(Subscription.ADDED));
        MessageAccessor.setProperties(original, properties);
        original.setTopic(copy.getProperty("nebis-position").split("/")[0]);
        original.setBornTimestamp(Long.parseLong(copy.getProperty(TIMESTAMP)));
        return original;
    }

    void append(MessageExt message, List<Header> added) throws Exception {
        Map<String, String> properties = new HashMap<>(message.getProperties());
        Optional.ofNullable(properties.get(SHARDING_KEY)).ifPresent(group -> properties.put(GROUP, group));
        properties.keySet().removeIf(key -> key.startsWith("__") && !"__TypeId__".equals(key)
                || MessageConst.STRING_HASH_SET.contains(key) && !COPIED_SYSTEM_PROPERTIES.contains(key));
        properties.putIfAbsent(TIMESTAMP, Long.toString(message.getBornTimestamp()));
        added.forEach(header -> properties.put(header.name(), header.value().replaceAll("\\p{Cc}", " ")));
        Message copy = new Message(consumer.withNamespace(name), message.getBody());
        copy.setFlag(message.getFlag());
        MessageAccessor.setProperties(copy, properties);
        SendStatus status = consumer.getDefaultMQPushConsumerImpl().getmQClientFactory().getDefaultMQProducer()
                .send(copy, Subscription.TIMEOUT.toMillis()).getSendStatus();
        if (status != SendStatus.SEND_OK) {
            throw new IOException("the broker has not stored the copy safely: " + status);
        }
    }

    /** Appends the kept copies again, which also keeps them from expiring. */
    void review(Predicate<MessageExt> removes) throws Exception {
        var reader = new DefaultMQPullConsumer(name,
                (RPCHook) RocketMqFields.RPC_HOOK.get(consumer.getDefaultMQPushConsumerImpl()));
        reader.resetClientConfig(consumer);
        reader.setInstanceName("nebis-" + UUID.randomUUID());
        reader.start();
        try {
            Map<MessageQueue, Long> ends = new HashMap<>();
            for (MessageQueue queue : queues(reader)) {
                ends.put(queue, reader.maxOffset(queue));
            }
            for (var end : ends.entrySet()) {
                review(reader, end.getKey(), end.getValue(), removes);
            }
        } finally {
            reader.shutdown();
        }
    }

    private Set<MessageQueue> queues(DefaultMQPullConsumer reader) throws MQClientException {
        try {
            return reader.fetchSubscribeMessageQueues(name);
        } catch (MQClientException e) {
            if (Causes.of(e).anyMatch(cause -> cause instanceof MQClientException refusal
                    && refusal.getResponseCode() == ResponseCode.TOPIC_NOT_EXIST)) {
                return Set.of();
            }
            throw e;
        }
    }

    private void review(DefaultMQPullConsumer reader, MessageQueue queue, long end, Predicate<MessageExt> removes)
            throws Exception {
        long stored = reader.fetchConsumeOffset(queue, true);
        if (stored < -1) { // -1 means that the group has none yet
            throw new IOException("the offset of the group '" + name + "' cannot be read");
        }
        for (long next = Math.max(stored, reader.minOffset(queue)); next < end;) {
            PullResult pulled = reader.pull(queue, "*", next, (int) Math.min(BATCH, end - next));
            if (pulled.getNextBeginOffset() <= next) {
                throw new IOException("no message of " + queue + " arrived");
            }
            for (MessageExt copy : Objects.requireNonNullElse(pulled.getMsgFoundList(), List.<MessageExt>of())) {
                if (!removes.test(copy)) {
                    append(copy, List.of());
                }
                reader.getOffsetStore().updateConsumeOffsetToBroker(reader.queueWithNamespace(queue),
                        copy.getQueueOffset() + 1, false);
            }
            next = pulled.getNextBeginOffset();
        }
    }
}
