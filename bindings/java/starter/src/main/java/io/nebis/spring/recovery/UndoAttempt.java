// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.NativeCall;
import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import io.nebis.spring.AbandonedRequest;
import io.nebis.spring.RejectedException;
import io.nebis.spring.declare.FailureClassifier;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.steps.CalledSteps;
import java.lang.reflect.UndeclaredThrowableException;

/** An abandoned request while its callback runs. The steps that the callback calls undo it. */
final class UndoAttempt extends BackgroundAttempt {
    private final CalledSteps steps = new CalledSteps();
    private boolean begun;

    UndoAttempt(IdempotentMethod method, NativeCall call) {
        super(method, call);
    }

    AbandonedAction ask(AbandonedCallback callback, AbandonedRequest request) {
        try {
            return onThisThread(() -> callback.decide(request));
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new UndeclaredThrowableException(e);
        }
    }

    synchronized boolean hasBegun() {
        return begun;
    }

    void endRequest() {
        beforeStep();
        RejectedException refusal = new RejectedException("The request was not finished, and has been cancelled.");
        call().finish(new Result(Certainty.REJECTED, method().exceptions().encode(refusal), false,
                FailureClassifier.typeNames(refusal)));
    }

    @Override
    public CalledSteps calledSteps() {
        return steps;
    }

    @Override
    public synchronized void beforeStep() {
        if (!begun) {
            call().beginUndo();
            begun = true;
        }
    }
}
