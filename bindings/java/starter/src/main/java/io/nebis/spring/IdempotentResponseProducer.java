// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import org.jspecify.annotations.Nullable;

/**
 * A bean that makes the value for a duplicate under {@code duplicate-handler: return}. The only or primary bean of
 * this type serves every operation that names none.
 */
@FunctionalInterface
public interface IdempotentResponseProducer {
    /**
     * Returns a value of the method's type; for a CompletableFuture, its content. Null or a value of another type
     * selects the default for the type.
     */
    @Nullable Object produce(IdempotentInvocation invocation, RepeatSubmitException duplicate);
}
