// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.ClassUtils;

/** Acknowledges a finished duplicate in manual mode, because the listener's own code does not run. */
public final class SkippedListener {
    private static final boolean HAS_KAFKA = ClassUtils.isPresent("org.springframework.kafka.support.Acknowledgment",
            SkippedListener.class.getClassLoader());
    /** Set while a RabbitMQ container calls its listener on this thread. */
    static final ThreadLocal<AtomicBoolean> DELIVERY = new ThreadLocal<>();

    private SkippedListener() { }

    /** The starter calls this in place of a listener whose message was handled before. */
    public static void acknowledge(Object[] arguments) {
        for (Object argument : arguments) {
            if (HAS_KAFKA && argument instanceof Acknowledgment acknowledgment) {
                acknowledgment.acknowledge();
            }
        }
        AtomicBoolean skipped = DELIVERY.get();
        if (skipped != null) {
            skipped.set(true);
        }
    }
}
