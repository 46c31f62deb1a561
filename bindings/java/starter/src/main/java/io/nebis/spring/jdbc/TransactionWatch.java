// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.Ending;
import io.nebis.spring.watch.effects.LateCommit;
import io.nebis.spring.watch.effects.Writes;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Consumer;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Learns how the current transaction ends for the work that was done in it so far. */
final class TransactionWatch implements TransactionSynchronization {
    private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>());
    private final LateCommit lateCommit = new LateCommit();
    private boolean committing;
    private boolean undone;
    private Ending ending;
    private Consumer<Ending> listener;
    /** Set under {@code @DSTransactional}, which passes the callbacks of an inner transaction to the outer one. */
    private final String dynamicId;
    private boolean foreignEnding;

    private TransactionWatch(String dynamicId) {
        this.dynamicId = dynamicId;
    }

    /** Returns null if there is no transaction that can write. */
    static TransactionWatch start() {
        String dynamicId = DynamicTransactions.current();
        if (dynamicId == null) {
            return startInSpring();
        }
        TransactionWatch watch = new TransactionWatch(dynamicId);
        DynamicTransactions.register(watch);
        return watch;
    }

    private static TransactionWatch startInSpring() {
        if (!isInWritingTransaction()) {
            return null;
        }
        TransactionWatch watch = new TransactionWatch(null);
        TransactionSynchronizationManager.registerSynchronization(watch);
        return watch;
    }

    private static boolean isInWritingTransaction() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }

    /** Returns null while the transaction is open. */
    synchronized Ending ending() {
        return ending;
    }

    /** Calls the listener when the transaction has ended, or at once if it has. */
    void whenEnded(Consumer<Ending> newListener) {
        Ending known;
        synchronized (this) {
            listener = newListener;
            known = ending;
        }
        if (known != null) {
            newListener.accept(known);
        }
    }

    @Override
    public int getOrder() {
        // The application's own callbacks after the commit then find the record finished.
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public synchronized void savepoint(Object savepoint) {
        laterSavepoints.add(savepoint);
    }

    @Override
    public synchronized void savepointRollback(Object savepoint) {
        undone |= !laterSavepoints.contains(savepoint);
    }

    @Override
    public synchronized void beforeCommit(boolean readOnly) {
        committing = true;
    }

    @Override
    public synchronized void beforeCompletion() {
        foreignEnding = dynamicId != null && !dynamicId.equals(DynamicTransactions.current());
    }

    @Override
    public void afterCompletion(int status) {
        Ending reported;
        boolean followsCommit;
        synchronized (this) {
            reported = endingOf(status);
            followsCommit = status == STATUS_COMMITTED && !committing && !undone && dynamicId == null;
        }
        if (!followsCommit || !lateCommit.whenEnded(late -> end(late == Writes.COMMITTED ? Ending.COMMITTED
                : late == Writes.NONE ? Ending.ROLLED_BACK : Ending.UNDECIDED))) {
            end(reported);
        }
    }

    private void end(Ending how) {
        Consumer<Ending> waiting;
        synchronized (this) {
            ending = how;
            waiting = listener;
        }
        // The listener waits for the store, which a virtual thread must not do inside a monitor.
        if (waiting != null) {
            waiting.accept(how);
        }
    }

    private Ending endingOf(int status) {
        if (foreignEnding) {
            return Ending.UNDECIDED;
        }
        if (undone) {
            return Ending.ROLLED_BACK;
        }
        if (status == STATUS_COMMITTED) {
            // Without `committing`, the work was done in a callback after the commit.
            return committing ? Ending.COMMITTED : Ending.UNDECIDED;
        }
        // Spring also reports a rollback after a commit whose reply was lost.
        return committing ? Ending.UNDECIDED : Ending.ROLLED_BACK;
    }
}
