// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.engine.Ending;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.attempt.Execution;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.seata.common.exception.FrameworkException;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.tm.api.transaction.TransactionHookAdapter;
import org.apache.seata.tm.api.transaction.TransactionHookManager;

/**
 * One attempt of a method whose {@code @GlobalTransactional} begins and ends the transaction.
 *
 * <p>It is also a hook of Seata's client, which inserts the witness before the method's local transaction starts. The
 * witness is then a branch of its own that precedes every effect, and needs no second connection.
 */
final class OwnTransaction extends TransactionHookAdapter {
    private final GlobalAttempt attempt;
    private final WitnessTables tables;
    private final Outcomes outcomes;
    private final Predicate<Throwable> rollsBackOn;
    private final LocalRollback localRollback = new LocalRollback();
    private boolean mayJoin = true;
    private RuntimeException joinFailure;
    private boolean started;
    private Object value;
    private Throwable thrown;

    OwnTransaction(GlobalAttempt attempt, WitnessTables tables, Outcomes outcomes, Predicate<Throwable> rollsBackOn) {
        this.attempt = attempt;
        this.tables = tables;
        this.outcomes = outcomes;
        this.rollsBackOn = rollsBackOn;
    }

    /** Runs outside of Seata's interceptor. */
    Object run() throws Throwable {
        Execution execution = attempt.execution();
        Object returned = null;
        Throwable failure = null;
        try {
            attempt.announce();
            TransactionHookManager.registerHook(this);
            returned = execution.proceed();
        } catch (Throwable e) {
            failure = e;
        } finally {
            mayJoin = false;
            if (TransactionHookManager.getHooks().stream().allMatch(OwnTransaction.class::isInstance)) {
                TransactionHookManager.clear();
            }
        }
        if (!started && failure != null) {
            attempt.refuse(failure);
            throw failure;
        }
        Ending ending = ending(failure);
        attempt.end(ending, failure, failure != null ? execution.failure(failure)
                : ending == Ending.ROLLED_BACK ? execution.rolledBack(returned) : null);
        if (failure == null) {
            return returned;
        }
        // The method has returned. Either only the reply to the commit was lost, or the method asked for the rollback.
        if (thrown == null && isSeatasOwn(failure)
                && ending == (localRollback.isRequested() ? Ending.ROLLED_BACK : Ending.COMMITTED)) {
            return value;
        }
        throw failure;
    }

    @Override
    public void afterBegin() {
        if (!mayJoin) {
            return;
        }
        mayJoin = false;
        try {
            attempt.join(Witness.own(RootContext.getXID(), tables.choose()));
        } catch (RuntimeException e) {
            joinFailure = e; // Seata would only log it
        }
    }

    /** A result whose local transaction was rolled back must not become SUCCESS, so the whole attempt is undone. */
    @Override
    public void beforeCommit() {
        if (localRollback.isCertain() && attempt.hasRecord()) {
            outcomes.decide(attempt.witness(), false);
        }
    }

    /** Runs inside of Seata's and Spring's interceptors. */
    Object runInside(MethodInvocation invocation) throws Throwable {
        if (!RootContext.inGlobalTransaction()) {
            throw new NotExecutedException(attempt.execution().method().name() + " was called without a global "
                    + "transaction. Check that its propagation begins one, that Seata is neither disabled nor "
                    + "degraded, and that the bean is a @Component: Seata ignores beans from @Bean methods.");
        }
        afterBegin();
        if (joinFailure != null) {
            throw joinFailure;
        }
        started = true;
        try {
            value = invocation.proceed();
        } catch (Throwable e) {
            thrown = e;
            if (!rollsBackOn.test(e)) {
                attempt.prepare(attempt.execution().committedFailure(e));
            }
            throw e;
        }
        localRollback.watch();
        if (!localRollback.isRequested()) {
            attempt.prepareValue(value);
        }
        return value;
    }

    /** Seata's client also returns normally from some commits that failed, so the coordinator is always asked. */
    private Ending ending(Throwable failure) {
        if (!started) {
            return Ending.ROLLED_BACK;
        }
        boolean accepted = failure == null || failure == thrown && attempt.isPrepared();
        if (!attempt.hasRecord()) {
            return accepted ? Ending.COMMITTED : Ending.ROLLED_BACK;
        }
        return switch (outcomes.decide(attempt.witness(), accepted && attempt.execution().call().holdsLease())) {
            case COMMITTED -> Ending.COMMITTED;
            case ROLLED_BACK -> Ending.ROLLED_BACK;
            default -> Ending.UNDECIDED;
        };
    }

    /** Seata's checked exception arrives wrapped if the method does not declare it. */
    private static boolean isSeatasOwn(Throwable failure) {
        return failure instanceof TransactionException || failure.getCause() instanceof TransactionException
                || failure instanceof FrameworkException;
    }
}
