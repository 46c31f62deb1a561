// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.spring.support.Supertypes;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.util.ReflectionUtils;

/** Acknowledges a finished duplicate in manual mode, because the listener's own code does not run. */
public final class SkippedListener {
    private static final List<String> ACKNOWLEDGMENTS = List.of("org.springframework.kafka.support.Acknowledgment",
            "org.springframework.pulsar.listener.Acknowledgement",
            "io.awspring.cloud.sqs.listener.acknowledgement.Acknowledgement");
    /** Set while a RabbitMQ container calls its listener on this thread. */
    public static final ScopedValue<AtomicBoolean> DELIVERY = ScopedValue.newInstance();

    private SkippedListener() { }

    /** The starter calls this in place of a listener whose message was handled before. */
    public static void acknowledge(Object[] arguments) {
        for (Object argument : arguments) {
            for (String name : ACKNOWLEDGMENTS) {
                Class<?> type = argument == null ? null : Supertypes.of(argument.getClass()).get(name);
                if (type != null) {
                    ReflectionUtils.invokeMethod(ReflectionUtils.findMethod(type, "acknowledge"), argument);
                }
            }
        }
        if (DELIVERY.isBound()) {
            DELIVERY.get().set(true);
        }
    }

    /** The listener has settled its message itself. RabbitMQ would close the channel after a second answer. */
    static void cancel() {
        if (DELIVERY.isBound()) {
            DELIVERY.get().set(false);
        }
    }
}
