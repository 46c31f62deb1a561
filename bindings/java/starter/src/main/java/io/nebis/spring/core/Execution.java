// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Certainty;
import io.nebis.jni.NativeCall;
import io.nebis.jni.Result;
import io.nebis.spring.effects.Effects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.aopalliance.intercept.MethodInvocation;

/** One attempt, as a {@link TransactionPlan} sees it. */
public interface Execution {
    /** Returns the method. */
    IdempotentMethod method();

    /** Returns the call, which has claimed its key. */
    NativeCall call();

    /** Runs the remaining interceptors and the method. */
    Object proceed() throws Throwable;

    /** Returns a new copy of what {@link #proceed} runs, or null if the other interceptors have already started. */
    default MethodInvocation copyOfInvocation() {
        return null;
    }

    /** Runs {@link #proceed} and finishes the call with its value or exception; for a future, when it completes. */
    Object proceedAndFinish() throws Throwable;

    /** Encodes the method's value; for a future, pass its content. A value that cannot be encoded is not stored. */
    Result success(Object value);

    /** Like {@link #success}, but the method's rules may make the value a failure. */
    Result resultOf(Object value);

    /** Returns whether a value may be final although the attempt has written nothing. */
    default boolean maySucceed(Object value) {
        return false;
    }

    /** Says that the method has rolled its own transaction back. Call it before its value becomes a result. */
    default void noteOwnRollback() { }

    /** Like {@link #resultOf}, but only for {@link #finish}, which waits for a controller's rendered response. */
    default Result resultToFinish(Object value) {
        return resultOf(value);
    }

    /** Returns the result of a method that returned, but whose transaction was rolled back. */
    default Result rolledBack(Certainty certainty) {
        return Result.failed(certainty, "the transaction was rolled back");
    }

    /** The same, if the caller gets this value. A step's request gets it again in a retry. */
    default Result rolledBack(Certainty certainty, Object value) {
        return rolledBack(certainty);
    }

    /** Returns the result for a transaction that may or may not have committed. */
    default Result undecided() {
        return Result.failed(Certainty.UNKNOWN, "it is not known whether the transaction committed");
    }

    /** Returns whether the method's last run threw, even if advice has then returned a value. */
    default boolean hasThrown() {
        return false;
    }

    /** Takes a result of this attempt, and returns its final form by what the attempt has written until now. */
    default Result review(Result result) {
        return result;
    }

    /** Reviews the result and finishes the call. It also closes a detached call. */
    default void finish(Result result) {
        call().finish(review(result));
    }

    /** Returns true if the method itself has not started. It then no longer starts in this attempt. */
    default boolean giveUpUnlessStarted() {
        return false;
    }

    /** Returns what the attempt has written, if that is watched. */
    default Optional<Effects> effects() {
        return Optional.empty();
    }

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
