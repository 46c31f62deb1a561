// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Struct;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The message that causes a request; see nebis_message in nebis.h. Every part but the broker is optional. */
public final class BrokerMessage {
    /** Without a key rule, the key is the message's id. */
    public static final int ID_IS_KEY = 1;
    /** The address and the type do not count in the request hash. */
    public static final int ANY_ADDRESS = 2;
    /** A consumer may have received the message before. */
    public static final int REDELIVERED = 4;
    /** The broker may soon drop the message. */
    public static final int NEAR_DELIVERY_LIMIT = 8;

    /** The order is that of nebis.h. */
    public enum Broker { KAFKA, RABBITMQ, ROCKETMQ }

    private final Broker broker;
    private final String position;
    private final List<Map.Entry<String, byte[]>> headers = new ArrayList<>();
    private String id;
    private byte[] body;
    private String topic;
    private byte[] routing;
    private String type;
    private String partition;
    private String origin;
    private long offset;
    private long timestamp;
    private int flags;

    /** The position is "topic/partition@offset", the queue, or "topic/message id". */
    public BrokerMessage(Broker broker, String position) {
        this.broker = broker;
        this.position = position;
    }

    /** Returns bytes as they are, and any other value as UTF-8 text. Null is empty. */
    public static byte[] bytes(Object value) {
        return value instanceof byte[] bytes ? bytes : Objects.toString(value, "").getBytes(StandardCharsets.UTF_8);
    }

    /** Sets the broker's own id, and the body, which may contain one. */
    public BrokerMessage id(String ownId, byte[] content) {
        id = ownId;
        body = content;
        return this;
    }

    /** Sets what the producer addressed and meant. */
    public BrokerMessage address(String topicOrExchange, Object keyOrTag, String messageType) {
        topic = topicOrExchange;
        routing = bytes(keyOrTag);
        type = messageType;
        return this;
    }

    /** Sets the place in a log. Without a partition, a rewind is not detected. */
    public BrokerMessage offset(String partitionName, long number, long sentMillis) {
        partition = partitionName;
        offset = number;
        timestamp = sentMillis;
        return this;
    }

    /** Sets the name that was given to {@link NativeOperation#registerOrigin}, or null. */
    public BrokerMessage origin(String name) {
        origin = name;
        return this;
    }

    /** Adds a header. */
    public BrokerMessage header(String name, Object value) {
        headers.add(Map.entry(name, bytes(value)));
        return this;
    }

    /** Adds a flag if the condition holds. */
    public BrokerMessage flag(int flag, boolean condition) {
        flags |= condition ? flag : 0;
        return this;
    }

    Struct write(Memory memory) {
        return memory.struct(Layout.MESSAGE).set("broker", broker).set("id", id).set("topic", topic)
                .set("routing", routing).set("type", type).set("body", (flags & ID_IS_KEY) == 0 ? null : body)
                .set("position", position).set("partition", partition).set("origin", origin).set("offset", offset)
                .set("timestamp", timestamp).setHeaders("headers", headers, Map.Entry::getKey, Map.Entry::getValue)
                .set("flags", flags);
    }
}
