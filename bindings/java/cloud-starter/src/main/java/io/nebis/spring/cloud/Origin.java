// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.web.CurrentRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The work for which a call is made.
 *
 * @param keys null if each call has its own random key
 * @param context the attempt to which the keys belong
 * @param calling what is told of each call, or null
 * @param ordered whether the calls have the same order in every attempt
 */
record Origin(KeySequence keys, IdempotentContext context, CallingAttempt calling, Incoming incoming,
        boolean ordered) {
    private static final ThreadLocal<Carried> CARRIED = new ThreadLocal<>();

    /** The headers of the request that is being served. Each is null if the request lacks it. */
    record Incoming(String requestId, String key) {
        static final Incoming NONE = new Incoming(null, null);

        static Incoming of(UnaryOperator<String> headers) {
            return new Incoming(headers.apply(Call.REQUEST_ID), headers.apply(Call.KEY));
        }

        /** Leaves out the key. */
        @Override
        public String toString() {
            return "Incoming";
        }
    }

    /** Applies until the thread enters another protected method than {@code within}. */
    private record Carried(Origin origin, IdempotentContext within) { }

    /** Returns an origin that has keys. */
    static Origin current() {
        IdempotentContext context = IdempotentContext.current();
        Carried carried = CARRIED.get();
        if (carried != null && carried.within() == context && carried.origin().keys() != null) {
            return carried.origin();
        }
        Incoming incoming = carried != null ? carried.origin().incoming() : Incoming.of(Origin::incomingHeader);
        if (EffectScope.current() instanceof EffectScope.Task task) {
            IdempotentContext submitter = task.context() instanceof IdempotentContext running ? running : context;
            return new Origin(KeySequence.of(submitter), submitter, task, incoming, false);
        }
        return of(context, incoming, true);
    }

    static Origin of(IdempotentContext context, Incoming incoming, boolean ordered) {
        return new Origin(KeySequence.of(context), context,
                context instanceof CallingAttempt attempt ? attempt : null, incoming, ordered);
    }

    Origin forOtherThreads() {
        return new Origin(keys.isDerived() ? keys : null, context, calling, incoming, false);
    }

    /** Makes this the thread's origin, and returns the action that restores the previous one. */
    Runnable enter() {
        Carried previous = CARRIED.get();
        CARRIED.set(new Carried(this, IdempotentContext.current()));
        return () -> CARRIED.set(previous);
    }

    private static String incomingHeader(String header) {
        List<String> values = new ArrayList<>();
        try {
            CurrentRequest.get().headers(List.of(header), (name, value) -> values.add(value));
        } catch (IllegalStateException requestHasEnded) {
            return null;
        }
        return values.isEmpty() ? null : values.get(0);
    }
}
