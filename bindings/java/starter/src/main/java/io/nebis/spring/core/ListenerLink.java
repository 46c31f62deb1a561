// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeOperation;
import io.nebis.engine.Outcome;
import io.nebis.engine.Request;
import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.listener.delivery.MessageWait;
import io.nebis.spring.listener.delivery.Subscriptions;
import io.nebis.spring.request.ClaimingCalls;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.web.InboundRequest;
import java.util.function.BooleanSupplier;
import org.springframework.beans.factory.BeanFactory;

/** Connects a protected method to the containers that call it, directly or through a listener. */
final class ListenerLink {
    private final IdempotentMethod method;
    /** Null without the listeners' auto-configuration. */
    private final Subscriptions subscriptions;

    /** {@code listener} is null unless the method is one. */
    ListenerLink(IdempotentMethod method, ListenerMethod listener, BeanFactory beans) {
        this.method = method;
        subscriptions = beans.getBeanProvider(Subscriptions.class).getIfAvailable();
        if (listener != null && subscriptions != null) {
            subscriptions.add(listener);
        }
    }

    /** Returns the wait of a call that has no delivery of its own. */
    MessageWait waitFor(Invocation invocation) {
        return new MessageWait(subscriptions, invocation.isBuilt() ? holdOf(invocation) : null);
    }

    /** A request with steps runs its method before it meets the step that holds it. */
    void failedInAttempt(Invocation invocation, IdempotentException failure) {
        if (method.hasSteps() && !invocation.isNested()) {
            waitFor(invocation).noteIfHeld(failure);
        }
    }

    /** Returns a test of whether another call would still get no answer, or null if only that call can tell. */
    private BooleanSupplier holdOf(Invocation invocation) {
        NativeOperation operation = method.operation();
        Request request = invocation.built().request();
        String onUnknown = operation.setting("on-unknown");
        if (method.hasSteps() || "hold".equals(onUnknown)) {
            return () -> operation.isHeld(request);
        }
        boolean canAsk = "ask".equals(onUnknown) && "execute".equals(method.mode())
                && invocation.request() == InboundRequest.NONE;
        return canAsk ? () -> operation.isHeld(request) && staysUnknown(invocation) : null;
    }

    /** Asks the resolver as a retry does. If the method may run, the key is freed for the listener's next call. */
    private boolean staysUnknown(Invocation invocation) {
        Runnable untrack = ClaimingCalls.track(invocation);
        try (NativeCall call = method.operation().begin(invocation.built().request())) {
            if (call.answer() != null) {
                return call.answer().outcome() == Outcome.UNKNOWN;
            }
            call.finish(Result.failed(Certainty.NOT_EXECUTED, "the resolver found no effect"));
            return false;
        } finally {
            untrack.run();
        }
    }
}
