// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/** What is known about an effect. The order is that of nebis.h. */
public enum Certainty {
    /** The effect happened: SUCCESS. */
    DONE,
    /** There was certainly no effect: FAIL, and the key may run again. */
    NOT_EXECUTED,
    /** A final refusal, which duplicates receive too: REJECTED. */
    REJECTED,
    /** The effect may have happened: UNKNOWN. */
    UNKNOWN,
    /** The operation's exception lists decide. */
    UNLISTED
}
