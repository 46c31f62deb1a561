// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.engine.Answer;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Outcome;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.WriteWatch;
import java.util.Optional;

/** One call of a protected method or step. Its own thread writes it, and the test's thread reads it. */
final class ProtectedCall {
    final boolean isOutermost;
    /** A listener has made the call, and its broker takes its return for a success. */
    volatile boolean isAcknowledgedOnReturn;
    /** Null unless the method has run, and its writes are watched. */
    volatile WriteWatch writes;
    /** Both are null if the call was refused before it reached the engine. */
    volatile IdempotentMethod method;
    volatile NativeCall call;
    /** Null unless the call has claimed its key. */
    volatile String traceId;
    volatile boolean ran;
    volatile Throwable failure;
    volatile boolean returnedFailure;

    ProtectedCall(boolean isOutermost) {
        this.isOutermost = isOutermost;
    }

    boolean isOpen() {
        return call != null && !call.closed().isDone();
    }

    boolean wroteAfterCompletion() {
        return writes != null && writes.progress() == Progress.OVERRUN;
    }

    /** Returns whether the key has a result that no retry changes. */
    boolean wasAnsweredByRecord() {
        return answer().filter(one -> one.outcome() == Outcome.REPLAYED || one.outcome() == Outcome.DUPLICATE)
                .isPresent();
    }

    /** Returns the problem type with which Nebis refused the call or left it open, or an empty text. */
    String problem() {
        if (failure instanceof IdempotentException refusal) {
            return refusal.getProblem();
        }
        return answer().filter(one -> !ran || Methods.hasSteps(method)).map(Answer::problem).orElse("");
    }

    private Optional<Answer> answer() {
        return Optional.ofNullable(call).map(open -> open.closed().getNow(null));
    }
}
