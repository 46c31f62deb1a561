// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeOperation;
import io.nebis.engine.Request;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;

/**
 * Runs the attempts of one method. The advice around a method is nested in this order: method security, {@link #run},
 * Seata's and Spring's transaction interceptors, {@link #runInside}. A duplicate reaches neither method.
 */
public interface TransactionPlan {
    /** Returns settings to register the operation with, such as "mode=atomic". The annotation overrides them. */
    default List<String> settings() {
        return List.of();
    }

    default boolean beginsGlobalTransaction() {
        return settings().contains("own-transaction=true");
    }

    /** Is called once with the registered operation, whose effective settings may differ from those asked for. */
    default void registered(NativeOperation operation) { }

    /** Returns whether a call that begins now, on this thread, will mark its record before each durable write. */
    default boolean marksWrites() {
        return false;
    }

    /** Returns whether the plan follows the transaction that {@code commitsIn} names. */
    default boolean followsCompletion() {
        return false;
    }

    /** Claims the key, or returns a call that has its answer. */
    default NativeCall begin(NativeOperation operation, Request request) {
        return operation.begin(request);
    }

    /**
     * Calls {@link Execution#proceed}, and ends or detaches the call. The caller receives this method's value or
     * exception if the call's outcome is FRESH or it is detached, and otherwise the engine's answer.
     */
    default Object run(Execution execution) throws Throwable {
        return execution.proceedAndFinish();
    }

    /** Calls the method itself, inside its transaction. */
    default Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
        return invocation.proceed();
    }
}
