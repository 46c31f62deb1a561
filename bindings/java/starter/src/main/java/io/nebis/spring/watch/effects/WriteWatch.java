// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.util.List;

/** What one attempt has written, through JDBC or R2DBC. */
public interface WriteWatch {
    /** Returns the present state. Where the server has not been asked, the text of a statement decides. */
    Writes writes();

    /** Returns some of the functions that leave a doubt, for a message. */
    List<String> doubtfulCalls();

    /** Makes {@link #writes} as certain as the servers can. It costs round trips, so call it only if that matters. */
    void resolveDoubts();

    /** Reads the record's mark if the reply to a COMMIT that had it was lost. Call it once the method has ended. */
    default void resolveCommits() { }

    /** Commits the marks of the attempt and its callers. If it throws, the effect must not start. */
    default void beforeOutsideEffect() { }

    /** Marks this attempt's own record for an effect that is none of its writes. It throws in the same way. */
    default void beforeSeenEffect() { }

    /** Returns how far the attempt has got with the transaction that completes its request. */
    default Progress progress() {
        return Progress.NOT_DECLARED;
    }

    /** Returns whether database work has failed transiently since the last commit, even if that was caught. */
    default boolean hasFailedTransiently() {
        return false;
    }

    /** Returns whether a write has committed that began after an earlier one had. */
    default boolean hasCommittedTwice() {
        return false;
    }
}
