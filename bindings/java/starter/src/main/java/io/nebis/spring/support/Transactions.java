// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.function.BooleanSupplier;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Spring's transaction on the current thread. An application need not have spring-tx. */
public final class Transactions {
    private static final boolean PRESENT = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization", Transactions.class.getClassLoader());

    private static final class Outcome implements TransactionSynchronization {
        private volatile boolean committed;

        static BooleanSupplier watch() {
            Outcome outcome = new Outcome();
            if (TransactionSynchronizationManager.isSynchronizationActive()) {
                TransactionSynchronizationManager.registerSynchronization(outcome);
            }
            return () -> outcome.committed;
        }

        static boolean hasCallbackOf(Class<?> type) {
            return TransactionSynchronizationManager.isSynchronizationActive()
                    && TransactionSynchronizationManager.getSynchronizations().stream()
                            .anyMatch(callback -> callback.getClass().getNestHost() == type.getNestHost());
        }

        @Override
        public void afterCompletion(int status) {
            committed = status == STATUS_COMMITTED;
        }
    }

    private Transactions() { }

    public static boolean isActive() {
        return PRESENT && TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** Returns whether code of this class has registered a callback with the present transaction. */
    public static boolean hasCallbackOf(Class<?> type) {
        return isActive() && Outcome.hasCallbackOf(type);
    }

    /** Returns a test of whether the present transaction has committed. Without a transaction, it is true. */
    public static BooleanSupplier watchCommit() {
        return isActive() ? Outcome.watch() : () -> true;
    }
}
