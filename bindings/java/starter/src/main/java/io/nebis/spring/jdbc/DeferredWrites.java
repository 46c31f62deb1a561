// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.support.Wrappers;
import java.util.List;
import java.util.Objects;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Lets the watch of a declared method see the writes that JPA and MyBatis would make later. */
final class DeferredWrites {
    private DeferredWrites() { }

    /** Returns the transaction that the method's own {@code @Transactional} has begun or joined, or null. */
    static TransactionStatus currentStatus() {
        try {
            return TransactionAspectSupport.currentTransactionStatus();
        } catch (NoTransactionException none) {
            return null;
        }
    }

    /** Sends the statements that the sessions of the current transaction still hold. */
    static void flush() {
        for (Object holder : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
            Object entities = Wrappers.property(holder, "getEntityManager");
            if (entities != null && isInTransaction(entities)) {
                Wrappers.property(entities, "flush");
            }
            Object statements = Wrappers.property(holder, "getSqlSession");
            if (statements != null) {
                Wrappers.property(statements, "flushStatements");
            }
        }
    }

    /** With open-in-view, the manager is a proxy that does not know of the transaction. */
    private static boolean isInTransaction(Object entities) {
        Object target = Objects.requireNonNullElse(Wrappers.property(entities, "getTargetEntityManager"), entities);
        return Boolean.TRUE.equals(Wrappers.property(target, "isJoinedToTransaction"));
    }
}
