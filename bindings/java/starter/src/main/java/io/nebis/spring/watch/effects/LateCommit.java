// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.util.function.Consumer;

/**
 * Follows the writes of an attempt that has run in a callback after a commit. Spring does not commit them. They end
 * with their connection's transaction, which usually commits when auto-commit is restored.
 */
public final class LateCommit {
    /** Null if the attempt is not watched. */
    private final Effects effects = Effects.current();

    /** Call it on the attempt's thread. */
    public LateCommit() { }

    /** Returns false if no write is open. {@link Writes#NONE} stands for a rollback. */
    public boolean whenEnded(Consumer<Writes> listener) {
        WatchedConnection session = effects == null ? null : effects.lastSession;
        return session != null && session.whenTransactionEnds(listener);
    }
}
