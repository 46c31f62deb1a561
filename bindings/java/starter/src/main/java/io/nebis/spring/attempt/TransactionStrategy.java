// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;

/** A bean that ties records to one kind of transaction. Strategies are asked in their {@code @Order}. */
public interface TransactionStrategy {
    /**
     * Returns how to run a method, or null to ask the next strategy. It is called once for each method, before its
     * operation is registered. An exception stops the start.
     */
    TransactionPlan plan(DeclaredMethod method);

    /** Returns whether a success needs rows of the method's own transaction, which another effect does not prove. */
    default boolean hasOwnRows(IdempotentMethod method) {
        return false;
    }

    /** Is called on every strategy before each call claims its key. Throw to refuse the call. */
    default void beforeCall(IdempotentMethod method) { }
}
