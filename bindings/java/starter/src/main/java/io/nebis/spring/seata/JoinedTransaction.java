// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.engine.Ending;
import io.nebis.engine.foreign.NativeException;
import io.nebis.jni.Certainty;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.DecidedEnd;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.watch.effects.Writes;
import java.sql.SQLException;
import java.time.Duration;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.seata.core.context.RootContext;

/**
 * One attempt inside a global transaction that the caller decides. The caller gets the method's value at once. The
 * record stays PROCESSING until the decision, so nothing is replayed before it.
 */
final class JoinedTransaction {
    /** After this time the record becomes UNKNOWN, and the next duplicate asks again. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(2);

    private final GlobalAttempt attempt;
    private final Execution execution;
    private final LocalRollback localRollback = new LocalRollback();
    private long waitingSince;
    private Throwable failure;
    private AttemptEnd described;
    private DecidedEnd classified;

    JoinedTransaction(GlobalAttempt attempt) {
        this.attempt = attempt;
        this.execution = attempt.execution();
    }

    Object run(WitnessTables tables, SeataRecovery recovery) throws Throwable {
        try {
            attempt.announce();
            attempt.join(Witness.joined(RootContext.getXID(), tables.chooseForCaller()));
        } catch (RuntimeException e) {
            attempt.refuse(e);
            throw e;
        }
        Object value = null;
        try {
            value = execution.proceed();
            if (value instanceof LateReply late) {
                value = late.await(); // the result is written in the caller's transaction, which only this thread has
            }
            if (execution.giveUpUnlessStarted()) {
                attempt.end(Ending.ROLLED_BACK, null, null);
                return value;
            }
            if (!localRollback.isCertain()) {
                complete(value);
            }
            if (attempt.hadNoEffect()) {
                attempt.end(Ending.ROLLED_BACK, null, null);
                return value;
            }
            described = attempt.execution().rolledBack(value);
        } catch (Throwable e) {
            failure = e;
            described = execution.failure(e);
            classified = execution.decide(described, Writes.UNWATCHED);
            if (classified.action() == Action.FREE && !attempt.isPrepared()) {
                attempt.end(Ending.ROLLED_BACK, e, described);
                throw e;
            }
        }
        Throwable thrown = failure;
        execution.detach();
        waitingSince = System.nanoTime();
        if (!attempt.hasRecord() || !recovery.watch(this)) {
            end(Ending.UNDECIDED);
        }
        if (thrown != null) {
            throw thrown;
        }
        return value;
    }

    Object runInside(MethodInvocation invocation) throws Throwable {
        Object value = invocation.proceed();
        localRollback.watch();
        return value;
    }

    /** Ends the call if the outcome is known or the wait is over, and returns whether it did. */
    boolean poll(Outcomes outcomes) {
        Outcomes.Verdict verdict = outcomes.decide(attempt.witness(), false);
        if (verdict == Outcomes.Verdict.PENDING && System.nanoTime() - waitingSince < LONGEST_WAIT.toNanos()) {
            return false;
        }
        boolean refused = classified != null && classified.result().certainty() == Certainty.REJECTED;
        end(switch (verdict) {
            case COMMITTED -> Ending.COMMITTED;
            case ROLLED_BACK -> Ending.ROLLED_BACK;
            case INCOMPLETE -> refused ? Ending.ROLLED_BACK : Ending.UNDECIDED;
            case PENDING -> Ending.UNDECIDED;
        });
        return true;
    }

    void end(Ending ending) {
        try {
            attempt.end(ending, failure, described);
        } finally {
            execution.call().close();
        }
    }

    private void complete(Object value) {
        try {
            attempt.prepareValue(value);
            if (attempt.isPrepared()) {
                attempt.insert(attempt.witness().completionKey());
            }
        } catch (SQLException | NativeException e) {
            throw new OutcomeUnknownException(execution.method().name() + " has run, but its result cannot be "
                    + "recorded. Roll the global transaction " + attempt.witness().xid() + " back.", e);
        }
    }
}
