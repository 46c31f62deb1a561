// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.NativeCall;
import io.nebis.engine.Request;
import io.nebis.spring.attempt.Claims;
import io.nebis.spring.attempt.RunningAttempt;
import io.nebis.spring.declare.FailureClassifier;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.SkippedListener;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.value.ReturnTypes;

/** The call of a protected method for a container's message. */
final class ListenerCall implements Delivery.Call {
    private final Claims claims;
    private final Invocation invocation;
    /** Null unless the engine let the method start. */
    private NativeCall started;

    ListenerCall(Claims claims, Invocation invocation) {
        this.claims = claims;
        this.invocation = invocation;
    }

    @Override
    public Request request() {
        return invocation.built().request();
    }

    /** It throws also for a method that returns a future, because containers drop a message whose future fails. */
    @Override
    public Object proceed() throws Throwable {
        NativeCall call = claims.claim(invocation);
        started = call.answer() == null ? call : null;
        return started != null ? new RunningAttempt(claims.parts(), call, invocation, null).run()
                : claims.parts().answers().answer(call, invocation, true);
    }

    @Override
    public boolean ran() {
        return started != null && !started.lostClaim();
    }

    @Override
    public boolean isTemporary(Throwable failure) {
        return FailureClassifier.isTemporary(failure);
    }

    @Override
    public Object skip() {
        SkippedListener.acknowledge(invocation.arguments());
        Class<?> type = invocation.method().getReturnType();
        return invocation.owner().asReturned(type.isPrimitive() ? ReturnTypes.empty(type) : null);
    }
}
