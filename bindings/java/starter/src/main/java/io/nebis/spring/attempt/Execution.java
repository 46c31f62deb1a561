// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.Result;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.steps.StepRequest;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.Writes;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.aopalliance.intercept.MethodInvocation;

/** One attempt, as a {@link TransactionPlan} sees it. */
public interface Execution extends StepRequest {
    /** Runs the remaining interceptors and the method. */
    Object proceed() throws Throwable;

    /** Like {@link #proceed}, for a copy from {@link #copyOfInvocation}. */
    Object proceed(MethodInvocation copy) throws Throwable;

    /** Returns a new copy of what {@link #proceed} runs, or null if the other interceptors have already started. */
    MethodInvocation copyOfInvocation();

    /** Makes this the thread's attempt, and watches its writes, until the result is run. */
    Runnable occupyThread();

    /** The method's own transaction has committed. Only its callbacks follow. */
    void committed();

    /** Returns the attempt's tasks on Spring's executors. */
    PendingTasks tasks();

    /** Runs {@link #proceed} and finishes the call with its value or exception; for a future, when it completes. */
    Object proceedAndFinish() throws Throwable;

    /** Describes the method's value. */
    AttemptEnd returned(Object value);

    /** Like {@link #returned}, but only for {@link #finish}, which waits for a controller's rendered response. */
    AttemptEnd returnedToFinish(Object value);

    /** Describes a value whose transaction was to commit the record, and was rolled back. */
    AttemptEnd rolledBack(Object value);

    /** Describes an end that this circumstance decides alone. */
    AttemptEnd evident(Circumstance circumstance, Result encoded);

    /** Returns this result of a commit that has failed with its record, or one that holds the key for a seen effect. */
    Result afterFailedCommit(Result rolledBack);

    /** Returns whether a value may be final although the attempt has written nothing. */
    boolean maySucceed(Object value);

    /** Returns whether the method's last run threw, even if advice has then returned a value. */
    boolean hasThrown();

    /** Decides by what the attempt has written until now. */
    DecidedEnd decide(AttemptEnd end);

    /** Decides for these writes, whatever the attempt's own watch has seen. */
    DecidedEnd decide(AttemptEnd end, Writes known);

    /** Decides the result and finishes the call. It closes a detached call, and may detach one for its tasks. */
    void finish(AttemptEnd end, TransactionEnd transaction);

    /** Returns true if the method itself has not started. It then no longer starts in this attempt. */
    boolean giveUpUnlessStarted();

    /** Returns what the attempt has written, if that is watched. */
    Optional<Effects> effects();

    /** Detaches the call and finishes it when the method's future completes. Returns the future for the caller. */
    CompletableFuture<Object> finishLater(CompletionStage<?> work);

    /** Detaches the call and finishes it when the method has replied. Returns the reply for the client. */
    LateReply finishLater(LateReply late, TransactionEnd transaction);

    /** Describes an exception, which may also come from advice that did not call the method. */
    AttemptEnd failure(Throwable failure);

    /** Describes an exception after which the transaction commits. A replay throws it again. */
    AttemptEnd committedFailure(Throwable failure);

    /** Returns whether the classifier or the lists say that the key may run again after an exception. */
    boolean isRetryable(Throwable failure);

    /**
     * Returns whether the transaction of a method with steps may commit after an exception or, with null, after a
     * value. {@code isWanted} says that {@code noRollbackFor} names the exception.
     */
    boolean mayCommitAfter(Throwable failure, boolean isWanted);

    /** Makes the plan responsible for ending and closing the call, such as when a surrounding transaction ends. */
    void detach();

    /** Returns what {@link #attach} stored, or null. */
    Object attachment();

    /** Stores the plan's state for this attempt. */
    void attach(Object state);
}
