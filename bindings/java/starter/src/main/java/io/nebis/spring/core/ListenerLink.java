// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.BrokerMessage;
import io.nebis.jni.NativeOperation;
import io.nebis.jni.Request;
import io.nebis.spring.listener.Delivery;
import io.nebis.spring.listener.ListenerMethod;
import io.nebis.spring.listener.MessageWait;
import io.nebis.spring.listener.Subscriptions;
import io.nebis.spring.method.MethodKind;

/** Connects a protected method to the containers that call it, directly or through a listener. */
final class ListenerLink {
    private final ProtectedMethod method;
    /** Null unless the method is a listener. */
    private final ListenerMethod listener;
    /** Null without the listeners' auto-configuration. */
    private final Subscriptions subscriptions;

    ListenerLink(ProtectedMethod method, Collaborators shared) {
        this.method = method;
        listener = method.kind() != MethodKind.LISTENER ? null : new ListenerMethod(method.method(),
                method.targetClass(), method.operation(), method.requests().usesMessageIds(),
                method.requests().hasOwnKey(), method.annotation().shared(), method.hasWindow());
        subscriptions = shared.beans().getBeanProvider(Subscriptions.class).getIfAvailable();
        if (listener != null && subscriptions != null) {
            subscriptions.add(listener);
        }
    }

    /** Makes the call, through the delivery of its message if it has one. */
    Object run(Invocation invocation) throws Throwable {
        Delivery delivery = delivery();
        return delivery == null ? method.run(invocation, null)
                : delivery.handle(listener, new ListenerCall(method, invocation));
    }

    /** Returns the message for which a container calls the method on this thread, or null. */
    BrokerMessage currentMessage() {
        Delivery delivery = delivery();
        return delivery == null ? null : delivery.message(listener);
    }

    /** Returns the wait of a call that has no delivery of its own. */
    MessageWait waitFor(Invocation invocation) {
        NativeOperation operation = method.operation();
        if (!invocation.isBuilt() || !method.steps().isEmpty() || !"hold".equals(operation.setting("on-unknown"))) {
            return new MessageWait(subscriptions, null);
        }
        Request request = invocation.built().request();
        return new MessageWait(subscriptions, () -> operation.isUnknown(request));
    }

    private Delivery delivery() {
        return listener == null || RunningAttempt.isActive() ? null : Delivery.to(listener);
    }
}
