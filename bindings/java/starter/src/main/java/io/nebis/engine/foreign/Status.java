// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

/** Why a native function failed. The order is that of nebis.h. */
public enum Status {
    /** It did not fail. */
    OK,
    /** A setting, table or right is wrong or missing. */
    MISCONFIGURED,
    /** The input is invalid, such as a forged token. */
    INVALID,
    /** A server is unavailable or overloaded, or the engine is closed. */
    UNAVAILABLE,
    /** The function does not fit the state of the call. */
    MISUSE,
    /** The time limit passed. */
    TIMEOUT,
    /** Roll the transaction back, then end the call. */
    ROLL_BACK,
    /** An unexpected error. */
    INTERNAL
}
