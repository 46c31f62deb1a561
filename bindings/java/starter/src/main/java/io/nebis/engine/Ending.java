// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

/** How a transaction ended. The order is that of nebis.h. */
public enum Ending {
    /** It committed. */
    COMMITTED,
    /** It was rolled back. */
    ROLLED_BACK,
    /** It was rolled back because the finish statement changed no row. */
    NO_ROW_CHANGED,
    /** It may have committed, or may still commit. */
    UNDECIDED
}
