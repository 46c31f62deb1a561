// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

/** How a call ended. The order is that of nebis.h. */
public enum Outcome {
    /** The handler ran. */
    FRESH,
    /** The response is that of an earlier attempt. */
    REPLAYED,
    /** Another attempt is running. */
    IN_PROGRESS,
    /** The key was used for a different request. */
    MISMATCH,
    /** The record is UNKNOWN and waits to be settled. */
    UNKNOWN,
    /** A repeat in mark mode, or with "on-finished: refuse". */
    DUPLICATE,
    /** The handler lost its lease, and its result is not recorded. */
    FENCED_OFF,
    /** A store is unavailable or overloaded. */
    UNAVAILABLE,
    /** There is no valid key or token, or the caller is over its quota. */
    REFUSED
}
