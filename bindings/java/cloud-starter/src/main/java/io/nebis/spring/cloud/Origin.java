// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.web.CurrentRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * The work for which a call is made.
 *
 * @param keys null if each call has its own random key
 * @param requestId null if the incoming request has none
 * @param ordered whether the calls have the same order in every attempt
 */
record Origin(KeySequence keys, String requestId, boolean ordered) {
    private static final ThreadLocal<Carried> CARRIED = new ThreadLocal<>();

    /** Applies until the thread enters another protected method than {@code within}. */
    private record Carried(Origin origin, IdempotentContext within) { }

    /** Returns an origin that has keys. */
    static Origin current() {
        IdempotentContext context = IdempotentContext.current();
        Carried carried = CARRIED.get();
        if (carried != null && carried.within() == context && carried.origin().keys() != null) {
            return carried.origin();
        }
        return new Origin(KeySequence.of(context), carried != null ? carried.origin().requestId() : incomingId(), true);
    }

    Origin forOtherThreads() {
        return new Origin(keys.isDerived() ? keys : null, requestId, false);
    }

    /** Makes this the thread's origin, and returns the action that restores the previous one. */
    Runnable enter() {
        Carried previous = CARRIED.get();
        CARRIED.set(new Carried(this, IdempotentContext.current()));
        return () -> CARRIED.set(previous);
    }

    private static String incomingId() {
        List<String> values = new ArrayList<>();
        try {
            CurrentRequest.get().headers(List.of(Call.REQUEST_ID), (name, value) -> values.add(value));
        } catch (IllegalStateException requestHasEnded) {
            return null;
        }
        return values.isEmpty() ? null : values.get(0);
    }
}
