// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.ClaimResult;
import io.nebis.engine.Outcome;
import io.nebis.engine.Statement;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.watch.effects.Effects;
import java.sql.SQLException;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The claim of an attempt with {@code claim: inside}, which the method's own transaction writes. */
final class InsideClaim {
    private static final String NOT_RUN = "the key could not be claimed, so the method does not run";

    private final Execution execution;
    private final Database database;
    private SQLException lastFailure;
    private boolean repeatable;
    /** The engine has asked for a new transaction, so that the call holds no lock while it waits. */
    private boolean restarts;
    /** Set if the claim is in a caller's transaction, which holds its lock after the method has ended. */
    private TransactionWatch callersTransaction;
    private boolean mayBeCommitted;

    /** Leaves the method's advice. The caller gets the engine's answer instead. */
    private static final class NotClaimed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotClaimed() {
            super(NOT_RUN, null, false, false);
        }
    }

    /** The same in a caller's transaction. It is no Exception, so that rollback rules leave that transaction alone. */
    private static final class NotClaimedInCaller extends Throwable {
        private static final long serialVersionUID = 1L;

        NotClaimedInCaller() {
            super(NOT_RUN, null, false, false);
        }
    }

    InsideClaim(Execution execution, Database database) {
        this.execution = execution;
        this.database = database;
    }

    /** Runs the remaining advice, again for each transaction that the claim needs. */
    Object proceed() throws Throwable {
        while (!isLost()) {
            MethodInvocation copy = execution.copyOfInvocation();
            repeatable = copy != null;
            try {
                Object value = repeatable ? execution.proceed(copy) : execution.proceed();
                if (!restarts) {
                    return value;
                }
            } catch (Exception failure) {
                if (!restarts) {
                    throw failure;
                }
            }
            restarts = false;
            execution.call().claim(null, true); // waits for the other attempt without a connection
        }
        return null;
    }

    /** Returns only if the method may run. */
    void take(TransactionStatus status) throws Throwable {
        boolean joined = !status.isNewTransaction() && !status.hasSavepoint();
        if (!isLost()) {
            runStatements(repeatable && status.isNewTransaction());
        }
        if (!isLost() && !restarts) {
            callersTransaction = joined ? TransactionWatch.start() : null;
        } else if (joined) {
            throw new NotClaimedInCaller();
        } else {
            status.setRollbackOnly();
            throw new NotClaimed();
        }
    }

    /** On MySQL, a procedure or DDL can commit the claim while the method runs. */
    void mayCommitEarly() {
        mayBeCommitted = database.isMysql();
    }

    /** Lets the key run again although the transaction may commit. */
    void release(TransactionStatus status) {
        // A claim that outlasts the rollback would keep the engine from storing the failure, and then expire.
        boolean rollsBack = status.isRollbackOnly();
        if (rollsBack && !(mayBeCommitted && status.isNewTransaction())) {
            return;
        }
        try {
            Statement statement = execution.call().releaseClaim();
            if (statement != null) {
                unwatched(() -> rollsBack ? database.finishAfterRollback(statement) : database.finish(statement));
            }
        } catch (RuntimeException failure) {
            // The caller gets the method's own result, which already says that the request failed.
            status.setRollbackOnly();
        }
    }

    /** Returns whether the call was answered without running the method. */
    boolean isLost() {
        return execution.call().lostClaim();
    }

    /** Throws the database's error, if that is why the claim was lost. It becomes the cause of the answer. */
    void throwCause() throws SQLException {
        if (lastFailure != null && execution.call().answer().outcome() == Outcome.UNAVAILABLE) {
            throw lastFailure;
        }
    }

    /** Returns the caller's transaction that still holds the claim, or null. */
    TransactionWatch holder() {
        return callersTransaction != null && callersTransaction.ending() == null ? callersTransaction : null;
    }

    private void runStatements(boolean canRestart) {
        restarts = false;
        try {
            Statement statement = execution.call().claim(null, canRestart);
            while (statement != null) {
                statement = execution.call().claim(run(statement), canRestart);
            }
        } catch (NativeException failure) {
            forbidCommit();
            if (failure.status() != Status.ROLL_BACK) {
                throw failure;
            }
            restarts = !isLost();
        }
    }

    private ClaimResult run(Statement statement) {
        ClaimResult result = unwatched(() -> database.claim(statement));
        lastFailure = result.failure();
        return result;
    }

    /** A deadlock also undoes a caller's earlier work, and a rollback to a savepoint would clear "rollback-only". */
    private void forbidCommit() {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                throw new UnexpectedRollbackException("The transaction failed while operation '"
                        + execution.method().name() + "' claimed its key. Retry the whole transaction.", lastFailure);
            }
        });
    }

    private <T> T unwatched(Supplier<T> write) {
        Effects effects = execution.effects().orElse(null);
        return effects == null ? write.get() : effects.ignoring(write);
    }
}
