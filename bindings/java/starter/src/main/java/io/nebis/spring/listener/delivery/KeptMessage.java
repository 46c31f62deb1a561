// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.NativeDelivery;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Causes;

/** Ends a listener's call for a message that Nebis takes care of. It never reaches the application's error handling. */
public final class KeptMessage extends IdempotentException {
    private static final long serialVersionUID = 1L;

    private final NativeDelivery.Action action;

    /** The action is RETRY, REQUEUE, or ACKNOWLEDGE for a message that is parked. */
    public KeptMessage(NativeDelivery.Action action, long delayMillis) {
        super("unavailable", "Nebis keeps a message that has no outcome yet", delayMillis, null, null);
        this.action = action;
    }

    public static boolean causes(Object failure) {
        return failure instanceof Throwable thrown && Causes.of(thrown).anyMatch(KeptMessage.class::isInstance);
    }

    public boolean isParked() {
        return action == NativeDelivery.Action.ACKNOWLEDGE;
    }

    public boolean letsOthersPass() {
        return action == NativeDelivery.Action.REQUEUE;
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
