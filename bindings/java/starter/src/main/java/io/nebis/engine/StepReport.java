// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

/** What a binding tells a request about its steps. The order is that of nebis.h. */
public enum StepReport {
    /** Its value is stored, but it alone does not keep a failed request open. */
    WROTE_NOTHING,
    /** Its replayed result cannot be used. */
    UNREADABLE,
    /** Its result did not reach the request's method. */
    INTERRUPTED,
    /** It returns nothing, so its replay needs no stored value. */
    NEEDS_NO_VALUE,
    /** The request is about to have an effect outside its steps. Use {@link NativeCall#markOwnEffect}. */
    BEFORE_OWN_EFFECT,
    /** It may have had such an effect, so it is stopped unless it ends now. */
    HAD_OWN_EFFECT,
    /** It has had none, whatever was reported before. */
    HAD_NO_OWN_EFFECT,
    /** It had written in a transaction of the request that was rolled back. */
    LOST_ROWS,
    /** The request's transaction is about to commit, and has written no rows. */
    COMMITS_NO_ROWS
}
