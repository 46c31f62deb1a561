// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

/** What is known about an attempt's writes to the application's databases. */
public enum Writes {
    UNWATCHED,
    /** It wrote nothing, or everything was rolled back. */
    NONE,
    COMMITTED,
    /** No write is known to have committed, but one is still open or has lost its reply. */
    IN_DOUBT,
    /** No statement is known to have written, but one may have, such as a query that calls an unknown function. */
    POSSIBLE
}
