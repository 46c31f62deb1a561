// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Watches what one attempt writes to the application's databases, including the attempts nested in it. */
public final class Effects {
    private static final ThreadLocal<Effects> CURRENT = new ThreadLocal<>();

    /** The method declares its effects, so only its own writes count, and all connections are watched. */
    private final boolean declared;
    /** The transactions that have no watched connection. */
    private final Map<Object, Write> transactions = new IdentityHashMap<>(1);
    private volatile Effects outer;
    private volatile boolean ignoring;
    private int openWrites;
    private boolean openWritesRollBack;
    private boolean inCallersTransaction;
    private boolean committed;
    private boolean inDoubt;
    private boolean connectionOpened;

    /** Statements of one transaction, whose end is not known yet. */
    static final class Write {
        private final List<Effects> attempts;

        private Write(List<Effects> attempts) {
            this.attempts = attempts;
        }

        boolean isBy(Effects effects) {
            return !attempts.isEmpty() && attempts.get(0) == effects;
        }

        /** Call it once. {@link Writes#NONE} stands for a rollback. */
        void end(Writes ending) {
            attempts.forEach(effects -> effects.ended(ending));
        }
    }

    /** Creates a watch that has not started. */
    public Effects(boolean declared) {
        this.declared = declared;
    }

    /** Returns null if the thread is not watched. */
    static Effects current() {
        return CURRENT.get();
    }

    /** Watches the current thread until {@link #stop}. It may be started again afterwards. */
    public synchronized void start() {
        outer = CURRENT.get();
        openWritesRollBack = false;
        CURRENT.set(this);
    }

    /** Open writes still report how they end. */
    public void stop() {
        CURRENT.set(outer);
    }

    /** Returns whether the current thread reports to this object. */
    public boolean watchesThisThread() {
        return CURRENT.get() == this;
    }

    /** Returns the present state. */
    public synchronized Writes writes() {
        if (committed) {
            return Writes.COMMITTED;
        }
        return inDoubt || inCallersTransaction || hasOpenWrites() ? Writes.IN_DOUBT : Writes.NONE;
    }

    /** Returns whether a transaction that has not ended holds writes of this attempt. */
    public synchronized boolean hasOpenWrites() {
        return openWrites > 0 && !openWritesRollBack;
    }

    /** Notes that the attempt has started work that cannot be watched. */
    public void losesSight() {
        wrote().end(Writes.IN_DOUBT);
    }

    /** The attempt runs in its caller's transaction, whose connection may not report to an undeclared method. */
    public synchronized void joinedTransaction() {
        inCallersTransaction = !declared;
    }

    /** That transaction will not commit the attempt's writes. */
    public synchronized void joinedTransactionRollsBack() {
        inCallersTransaction = false;
    }

    /** The caller's transaction is marked for a rollback, which comes only after the attempt has ended. */
    public synchronized void openWritesRollBack() {
        openWritesRollBack = true;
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

    boolean isDeclared() {
        return declared;
    }

    boolean isIgnoring() {
        return ignoring;
    }

    Write wrote() {
        List<Effects> attempts = new ArrayList<>(2);
        for (Effects effects = this; effects != null; effects = effects.outer) {
            attempts.add(effects);
            effects.opened();
        }
        return new Write(attempts);
    }

    synchronized void began(Object transaction) {
        transactions.put(transaction, wrote());
    }

    synchronized void endTransaction(Object transaction, Writes ending) {
        Write write = transactions.remove(transaction);
        if (write != null) {
            write.end(ending);
        }
    }

    /** Sets whether a watched connection was opened, and returns the previous value. */
    synchronized boolean connectionOpened(boolean opened) {
        boolean before = connectionOpened;
        connectionOpened = opened;
        return before;
    }

    private synchronized void opened() {
        openWrites++;
    }

    private synchronized void ended(Writes ending) {
        openWrites--;
        committed |= ending == Writes.COMMITTED;
        inDoubt |= ending == Writes.IN_DOUBT;
    }
}
