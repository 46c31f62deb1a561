// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.NativeRules;
import io.nebis.spring.IdempotentException;
import java.util.function.BooleanSupplier;

/** What must happen to a message whose listener failed. */
public enum Redelivery {
    /** Nebis cannot answer yet. The message waits, and no attempt is counted. */
    WAIT,
    /** The record is UNKNOWN. The message is delivered again until the record is settled. */
    HOLD,
    /** The container's own error handling decides. */
    ERROR_HANDLER;

    public static final long PAUSE_MILLIS = 1000;
    private static final long SLICE_MILLIS = 100;
    private static final int MOST_CAUSES = 32;

    /** The values of {@code nebis.listeners.on-unknown}. */
    enum OnUnknown { PARK, HOLD, ERROR_HANDLER }

    /** Waits, and returns false as soon as the message must be given back instead. */
    public static boolean pause(long millis, BooleanSupplier mayKeep) {
        try {
            for (long left = millis; left > 0 && mayKeep.getAsBoolean(); left -= SLICE_MILLIS) {
                Thread.sleep(Math.min(left, SLICE_MILLIS));
            }
            return mayKeep.getAsBoolean();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** A message that was to be parked, and could not be, is held. */
    static Redelivery of(Throwable failure, OnUnknown onUnknown) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MOST_CAUSES; depth++, cause = cause.getCause()) {
            if (cause instanceof IdempotentException refusal) {
                return switch (NativeRules.redeliveryFor(refusal.getProblem())) {
                    case WAIT -> WAIT;
                    case HOLD -> onUnknown == OnUnknown.ERROR_HANDLER ? ERROR_HANDLER : HOLD;
                    case FAIL -> ERROR_HANDLER;
                };
            }
        }
        return ERROR_HANDLER;
    }
}
