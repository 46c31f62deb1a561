// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Causes;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;

/**
 * The refusals of calls whose records wait for an outcome. A container watches such a record in place of calling its
 * listener again, which would repeat what the listener does outside the protected method.
 */
public final class HeldCalls {
    /** One refused call. */
    public record Held(IdempotentException refusal, BooleanSupplier isHeld) {
        /** Without the store, the call would have no answer either. */
        public boolean remains() {
            try {
                return isHeld.getAsBoolean();
            } catch (NativeException unavailable) {
                return true;
            }
        }
    }

    private final Map<IdempotentException, BooleanSupplier> byRefusal =
            Collections.synchronizedMap(new WeakHashMap<>());

    void add(IdempotentException refusal, BooleanSupplier isHeld) {
        byRefusal.put(refusal, isHeld);
    }

    /** Returns the call whose refusal has caused a listener's failure. */
    public Optional<Held> causeOf(Throwable failure) {
        return Causes.of(failure).filter(byRefusal::containsKey).findFirst()
                .map(cause -> new Held((IdempotentException) cause, byRefusal.get(cause)));
    }
}
