// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.NativeOperation;
import java.lang.reflect.Method;

/**
 * An {@code @Idempotent} method that a container calls.
 *
 * @param keyedById the key is the message's id
 * @param ownKey the application computes the key
 * @param shared other methods use the same records
 * @param windowed its records are meant to expire soon
 */
public record ListenerMethod(Method method, Class<?> targetClass, NativeOperation operation, boolean keyedById,
                             boolean ownKey, boolean shared, boolean windowed) {
    /** Returns whether the application has said that equal content is a repeat, and so needs no message ids. */
    public static boolean declaresContentKey(NativeOperation operation) {
        return "all-parameters".equals(operation.setting("key-rule"));
    }
}
