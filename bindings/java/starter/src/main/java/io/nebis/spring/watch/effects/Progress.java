// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

/** How far an attempt has got with the transaction that its {@code commitsIn} names. */
public enum Progress {
    /** The attempt follows no such transaction. */
    NOT_DECLARED,
    /** It has not committed, as far as is known. */
    INCOMPLETE,
    COMPLETE,
    /** It has committed, but the application has got an error in place of the reply. */
    COMPLETE_WITH_LOST_REPLY,
    /** A further write has followed it. */
    OVERRUN
}
