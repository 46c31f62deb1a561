// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.attempt.Execution;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Puts an attempt back on its thread while Spring commits the method's own transaction and runs its callbacks. */
final class CommitCallbacks implements TransactionSynchronization {
    private final Execution execution;
    private Runnable leave;
    private Last last;

    private CommitCallbacks(Execution execution) {
        this.execution = execution;
    }

    /** Call it before the method, so that none of its callbacks comes first. */
    static void follow(Execution execution) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new CommitCallbacks(execution));
        }
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        leave = execution.occupyThread();
        registerLast();
    }

    @Override
    public void afterCommit() {
        execution.committed();
    }

    private void registerLast() {
        last = new Last();
        TransactionSynchronizationManager.registerSynchronization(last);
    }

    /** A callback may register another, as by publishing an event. So the last one is renewed in each phase. */
    private final class Last implements TransactionSynchronization {
        @Override
        public void beforeCompletion() {
            renew();
        }

        @Override
        public void afterCommit() {
            renew();
        }

        @Override
        public void afterCompletion(int status) {
            if (last == this) {
                leave.run();
            }
        }

        private void renew() {
            if (last == this) {
                registerLast();
            }
        }
    }
}
