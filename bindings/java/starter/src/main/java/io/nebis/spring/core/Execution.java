// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.NativeCall;
import io.nebis.jni.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** One attempt, as a {@link TransactionPlan} sees it. */
public interface Execution {
    /** Returns the method. */
    IdempotentMethod method();

    /** Returns the call, which has claimed its key. */
    NativeCall call();

    /** Runs the remaining interceptors and the method. */
    Object proceed() throws Throwable;

    /** Runs {@link #proceed} and finishes the call with its value or exception; for a future, when it completes. */
    Object proceedAndFinish() throws Throwable;

    /** Encodes the method's value; for a future, pass its content. A value that cannot be encoded is not stored. */
    Result success(Object value);

    /** Like {@link #success}, but a ResponseEntity whose status is not final, such as 429, is a failure. */
    Result resultOf(Object value);

    /** Detaches the call and finishes it when the method's future completes. Returns the future for the caller. */
    CompletableFuture<Object> finishLater(CompletionStage<?> work);

    /** Classifies an exception. It is NOT_EXECUTED if the method itself has not started. */
    Result failure(Throwable failure);

    /** Encodes an exception after which the transaction commits. It is DONE, and a replay throws it again. */
    Result committedFailure(Throwable failure);

    /** Returns whether the classifier or the lists say that the key may run again after an exception. */
    boolean isRetryable(Throwable failure);

    /** Makes the plan responsible for ending and closing the call, such as when a surrounding transaction ends. */
    void detach();

    /** Returns what {@link #attach} stored, or null. */
    Object attachment();

    /** Stores the plan's state for this attempt. */
    void attach(Object state);
}
