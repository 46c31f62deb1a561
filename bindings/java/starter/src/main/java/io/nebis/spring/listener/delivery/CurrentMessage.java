// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

/** The RocketMQ message that this thread handles. Its listener may have only the converted body as a parameter. */
public final class CurrentMessage {
    public static final ScopedValue<Object> MESSAGE = ScopedValue.newInstance();

    private CurrentMessage() { }

    /** Returns the message, or null. */
    public static Object get() {
        return MESSAGE.isBound() ? MESSAGE.get() : null;
    }
}
