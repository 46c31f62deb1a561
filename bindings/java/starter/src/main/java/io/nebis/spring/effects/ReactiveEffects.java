// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** What one Mono has written through R2DBC, including nested attempts. This class is its key in the Reactor context. */
public final class ReactiveEffects {
    /** One transaction of a connection. Its fields are written by one thread at a time. */
    static final class Transaction {
        volatile Writes ending = Writes.IN_DOUBT;
        volatile int savepointRollbacks;
    }

    /** Stands for the writes whose end is never learned. */
    static final Transaction LOST = new Transaction();

    private final ReactiveEffects outer;
    /** The number of statements that may have changed a row, by transaction. The key null stands for auto-commit. */
    private final Map<Transaction, Integer> writes = new HashMap<>();

    /** {@code outer} belongs to the attempt that calls this one, and may be null. */
    public ReactiveEffects(ReactiveEffects outer) {
        this.outer = outer;
        // An attempt outlasts a caller that fails, and may write later.
        if (outer != null) {
            outer.count(LOST, 1);
        }
    }

    /** Call it once, when the attempt's Mono has ended. */
    public void stop() {
        if (outer != null) {
            outer.count(LOST, -1);
        }
    }

    /** Returns how often the transactions with writes have been rolled back to a savepoint. */
    public synchronized int savepointRollbacks() {
        return writes.keySet().stream().filter(Objects::nonNull).mapToInt(one -> one.savepointRollbacks).sum();
    }

    /** Returns the present state. */
    public synchronized Writes writes() {
        List<Writes> endings = writes.keySet().stream()
                .map(one -> one == null ? Writes.COMMITTED : one.ending).toList();
        return Stream.of(Writes.COMMITTED, Writes.IN_DOUBT).filter(endings::contains).findFirst().orElse(Writes.NONE);
    }

    /** Returns whether a write has neither committed nor been rolled back. */
    public synchronized boolean hasOpenWrites() {
        return writes.keySet().stream().anyMatch(one -> one != null && one.ending == Writes.IN_DOUBT);
    }

    synchronized void count(Transaction transaction, int statements) {
        writes.merge(transaction, statements, (before, more) -> before + more == 0 ? null : before + more);
        if (outer != null) {
            outer.count(transaction, statements);
        }
    }
}
