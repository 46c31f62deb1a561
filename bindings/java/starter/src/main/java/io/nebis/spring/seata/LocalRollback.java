// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Notices that a method's {@code @Transactional} rolls back although the method has returned a value. */
final class LocalRollback implements TransactionSynchronization {
    private boolean requested;
    private boolean happened;

    /** Call it inside the local transaction, when the method has returned. */
    void watch() {
        if (!TransactionSynchronizationManager.isSynchronizationActive()) {
            return;
        }
        try {
            requested = TransactionAspectSupport.currentTransactionStatus().isRollbackOnly();
        } catch (NoTransactionException e) {
            return; // the caller runs a transaction without the annotation
        }
        TransactionSynchronizationManager.registerSynchronization(this);
    }

    /** True if the transaction was marked rollback-only. */
    boolean isRequested() {
        return requested;
    }

    /** True if it was requested, or if the commit has failed. */
    boolean isCertain() {
        return requested || happened;
    }

    @Override
    public void afterCompletion(int status) {
        happened = status != STATUS_COMMITTED;
    }
}
