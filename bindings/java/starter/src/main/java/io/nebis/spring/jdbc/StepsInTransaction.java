// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.watch.effects.DeclaredEffects;
import org.springframework.transaction.TransactionDefinition;

/** Stops the start for a transaction with steps that could lose rows or a step's value. */
final class StepsInTransaction {
    private static final String OTHER_FORM = "or move @Transactional to the steps and remove the method's effects";

    private StepsInTransaction() { }

    /** Returns whether the method's rows are to commit after its steps. The transaction may be null. */
    static boolean isWanted(DeclaredMethod method, DeclaredTransaction transaction) {
        boolean hasRows = method.effects() == DeclaredEffects.DATABASE;
        boolean writes = transaction != null && transaction.writes();
        if (method.isStepInTransaction() && hasRows && !leavesCallersTransaction(transaction)) {
            throw new IllegalArgumentException("it is a step with effects = \"database\", and would join its request's "
                    + "transaction. Make it a plain method, whose rows commit with the request, or give it the "
                    + "propagation REQUIRES_NEW");
        }
        if (!method.hasSteps() || !hasRows && !writes) {
            return false;
        }
        if (!hasRows) {
            throw new IllegalArgumentException("it has steps and a transaction; set effects = \"database\" on it, so "
                    + "that its rows commit with its result, or move @Transactional to the steps");
        }
        if (!writes) {
            throw new IllegalArgumentException("it has steps and effects = \"database\", but no @Transactional that "
                    + "writes. Add one, or remove its effects and set them on each step");
        }
        if (transaction.attribute().getPropagationBehavior() == TransactionDefinition.PROPAGATION_MANDATORY) {
            throw new IllegalArgumentException("it has steps, so it must begin its own transaction; remove the "
                    + "propagation MANDATORY");
        }
        if (method.hasOwnSetting("claim") && "inside".equalsIgnoreCase(method.requestedSetting("claim"))) {
            throw new IllegalArgumentException("it has steps, which need its record before the commit; remove "
                    + "claim: inside");
        }
        return true;
    }

    /** {@code obstacle} says why the record cannot commit in the transaction. */
    static IllegalArgumentException separateCommits(String obstacle) {
        return new IllegalArgumentException("it has steps, so its rows must commit with its record, but " + obstacle
                + ". Keep the records in that database, " + OTHER_FORM);
    }

    /** Each step's start changes the record, after which a transaction on a snapshot could not finish it. */
    static void checkIsolation(DeclaredTransaction transaction, Database database) {
        if (database.updatesFromSnapshot(transaction.attribute().getIsolationLevel())) {
            throw new IllegalArgumentException("it has steps, which change its record while its transaction is open. "
                    + "On this database, that needs the isolation READ_COMMITTED. Set it and lock the rows that you "
                    + "read with FOR UPDATE, " + OTHER_FORM);
        }
    }

    private static boolean leavesCallersTransaction(DeclaredTransaction transaction) {
        int propagation = transaction == null ? TransactionDefinition.PROPAGATION_SUPPORTS
                : transaction.attribute().getPropagationBehavior();
        return propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                || propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
    }
}
