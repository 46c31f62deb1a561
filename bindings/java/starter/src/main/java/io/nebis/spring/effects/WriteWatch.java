// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.List;

/** What one attempt has written, through JDBC or R2DBC. */
public interface WriteWatch {
    /** Returns the present state. Where the server has not been asked, the text of a statement decides. */
    Writes writes();

    /** Returns what {@link Writes#POSSIBLE} counts as for a failure, under the defaults of release 0.4.0. */
    Writes assumedWrites();

    /** Returns some of the functions that leave a doubt, for a message. */
    List<String> doubtfulCalls();

    /** Makes {@link #writes} as certain as the servers can. It costs round trips, so call it only if that matters. */
    void resolveDoubts();
}
