// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Supplier;

/** What one attempt has written to the application's databases, including the attempts nested in it. */
public final class Effects {
    private static final ThreadLocal<Effects> CURRENT = new ThreadLocal<>();

    private final Effects outer = CURRENT.get();
    /** The connections and transactions whose writes are neither committed nor rolled back. */
    private final Set<Object> undecided = Collections.newSetFromMap(new IdentityHashMap<>(2));
    private boolean committed;
    private boolean connectionOpened;
    private volatile boolean ignoring;

    private Effects() { }

    /** Watches the current thread until {@link #stop}. */
    public static Effects start() {
        Effects effects = new Effects();
        CURRENT.set(effects);
        return effects;
    }

    /** Returns null if the thread is not watched. */
    static Effects current() {
        return CURRENT.get();
    }

    /** Connections that are still open go on reporting. */
    public void stop() {
        CURRENT.set(outer);
    }

    /** Returns whether the current thread reports to this object. */
    public boolean watchesThisThread() {
        return CURRENT.get() == this;
    }

    /** Returns false only if every write was rolled back. */
    public synchronized boolean mayHaveCommitted() {
        return committed || !undecided.isEmpty();
    }

    /** Notes a write that has, or may have, committed. */
    public synchronized void committed() {
        committed = true;
        if (outer != null) {
            outer.committed();
        }
    }

    /** The attempt runs in its caller's transaction, whose connection does not report to this object. */
    public synchronized void joinedTransaction() {
        undecided.add(this);
    }

    /** That transaction will not commit the attempt's writes. */
    public synchronized void joinedTransactionRollsBack() {
        undecided.remove(this);
    }

    /** Runs a write of the attempt's own record, which is no effect. */
    public <T> T ignoring(Supplier<T> write) {
        ignoring = true;
        try {
            return write.get();
        } finally {
            ignoring = false;
        }
    }

    synchronized void wrote(Object transaction) {
        if (ignoring) {
            return;
        }
        undecided.add(transaction);
        if (outer != null) {
            outer.wrote(transaction);
        }
    }

    synchronized void ended(Object transaction, boolean rolledBack) {
        committed |= undecided.remove(transaction) && !rolledBack;
        if (outer != null) {
            outer.ended(transaction, rolledBack);
        }
    }

    /** Sets whether a watched connection was opened, and returns the previous value. */
    synchronized boolean connectionOpened(boolean opened) {
        boolean before = connectionOpened;
        connectionOpened = opened;
        return before;
    }
}
