// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.IdempotentInvocation;

/** Computes keys in Java. */
public interface KeySource {
    /** Describes the rule. The store keeps a digest of it, and refuses an instance whose rule differs. */
    String description();

    /** Returns whether the key is a part of the arguments, and not only of the headers or a generator's choice. */
    default boolean readsArguments() {
        return false;
    }

    /** Returns the key, or null if the request has none. */
    String key(IdempotentInvocation invocation, KeyParts parts);
}
