// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.support.Wrappers;
import java.util.ArrayList;
import java.util.List;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

/** A transaction that opens no watched connection, such as one of MongoDB, counts as a write unless it is read-only. */
final class UnwatchedTransactions implements TransactionExecutionListener {
    /** The manager's transactions use the connections of a DataSource, whenever these were opened. */
    private final boolean usesDataSource;

    private UnwatchedTransactions(boolean usesDataSource) {
        this.usesDataSource = usesDataSource;
    }

    static void listenTo(Object bean) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
            listeners.add(new UnwatchedTransactions(Wrappers.property(manager, "getDataSource") != null));
            manager.setTransactionExecutionListeners(listeners);
        }
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        Effects effects = Effects.current();
        if (effects != null) {
            effects.connectionOpened(false);
            if (!usesDataSource && !transaction.isReadOnly()) {
                effects.beforeUnseenWrite();
            }
        }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, Throwable failure) {
        Effects effects = Effects.current();
        if (effects != null && failure == null && transaction.isNewTransaction() && !transaction.isReadOnly()
                && !effects.connectionOpened(false) && !usesDataSource) {
            effects.began(transaction);
        }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        end(transaction, Writes.COMMITTED);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, Throwable failure) {
        end(transaction, Writes.NONE);
    }

    private static void end(TransactionExecution transaction, Writes ending) {
        Effects effects = Effects.current();
        if (effects != null) {
            effects.endTransaction(transaction, ending);
        }
    }
}
