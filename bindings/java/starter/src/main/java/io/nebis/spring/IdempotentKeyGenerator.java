// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import org.jspecify.annotations.Nullable;

/** A bean that computes keys for the operations that name it in {@code keyGenerator} or {@code key-generator}. */
@FunctionalInterface
public interface IdempotentKeyGenerator {
    /** Returns the key, which must be the same for every retry. Null or blank means that the request has none. */
    @Nullable String generate(IdempotentInvocation invocation);
}
