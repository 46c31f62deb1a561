// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.NativeCall;
import io.nebis.jni.Attempt;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.attempt.ProviderKeys;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.steps.StepRequest;
import io.nebis.spring.support.CurrentAttempt;
import java.lang.ScopedValue.CallableOp;

/** An attempt of an abandoned request, for which no client waits. */
abstract class BackgroundAttempt implements IdempotentContext, StepRequest {
    private final IdempotentMethod method;
    private final NativeCall call;

    BackgroundAttempt(IdempotentMethod method, NativeCall call) {
        this.method = method;
        this.call = call;
    }

    @Override
    public final IdempotentMethod method() {
        return method;
    }

    @Override
    public final NativeCall call() {
        return call;
    }

    @Override
    public final Attempt attempt() {
        return call.attempt();
    }

    @Override
    public final String requestId() {
        return call.requestId();
    }

    @Override
    public final String providerKey() {
        return ProviderKeys.of(call);
    }

    @Override
    public final boolean holdsLease() {
        return call.holdsLease();
    }

    /** Runs code that may call the request's steps. */
    final <T, E extends Throwable> T onThisThread(CallableOp<T, E> code) throws E {
        Object outer = CurrentAttempt.get();
        CurrentAttempt.set(this);
        try {
            return code.call();
        } finally {
            CurrentAttempt.set(outer);
        }
    }
}
