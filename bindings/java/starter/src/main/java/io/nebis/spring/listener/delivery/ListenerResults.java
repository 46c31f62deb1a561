// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** Reads the status that a listener of RocketMQ's own client returns. */
public final class ListenerResults {
    private static final Set<String> STATUSES = Set.of(
            "org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus",
            "org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus",
            "org.apache.rocketmq.client.apis.consumer.ConsumeResult");
    private static final List<String> SUCCESSES = List.of("CONSUME_SUCCESS", "SUCCESS", "COMMIT");

    private ListenerResults() { }

    /** Returns whether a value, such as RECONSUME_LATER, asks for another delivery and is therefore not a result. */
    public static boolean asksForRedelivery(Object value) {
        return value instanceof Enum<?> status && STATUSES.contains(status.getDeclaringClass().getName())
                && !SUCCESSES.contains(status.name());
    }

    /** Returns the value of this type that acknowledges a message, or null if the type is not a status. */
    public static Object acknowledgment(Class<?> type) {
        return !type.isEnum() || !STATUSES.contains(type.getName()) ? null : Arrays.stream(type.getEnumConstants())
                .filter(status -> !asksForRedelivery(status)).findFirst().orElse(null);
    }
}
