// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.engine.Ending;
import io.nebis.engine.Outcome;
import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.DecidedEnd;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.watch.effects.Writes;
import java.sql.SQLException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;

/** The steps that every attempt in a global transaction takes, and their events. */
final class GlobalAttempt {
    private static final Logger LOG = LoggerFactory.getLogger(GlobalAttempt.class);

    private final Execution execution;
    private final WitnessTables tables;
    private final ApplicationEventPublisher events;
    private final String traceId;
    private Witness witness;
    private boolean prepared;
    /** Null unless the method has declared that it had no effect, although its transaction commits. */
    private Result withoutEffect;

    GlobalAttempt(Execution execution, WitnessTables tables, ApplicationEventPublisher events) {
        this.execution = execution;
        this.tables = tables;
        this.events = events;
        this.traceId = execution.call().attempt().traceId();
    }

    Execution execution() {
        return execution;
    }

    /** Returns null until {@link #join} is called. */
    Witness witness() {
        return witness;
    }

    boolean isPrepared() {
        return prepared;
    }

    void announce() {
        events.publishEvent(new IdempotentBeforeTransaction(execution.method().name(), traceId));
    }

    /** Stores the transaction in the record, and then inserts the witness as the attempt's first branch. */
    void join(Witness chosen) {
        witness = chosen;
        execution.effects().ifPresent(effects -> effects.global().runsIn(chosen.xid()));
        execution.call().joinTransaction(chosen.text());
        try {
            insert(chosen.text());
        } catch (SQLException e) {
            throw new NotExecutedException("The witness of the global transaction " + chosen.xid()
                    + " cannot be inserted into nebis_witness.", e);
        }
    }

    void prepareValue(Object value) {
        prepare(execution.returned(value));
    }

    /** Stores the result in the record, which stays PROCESSING. It throws if the transaction must not commit. */
    void prepare(AttemptEnd end) {
        // A commit counts as a write, because the other branches cannot be seen.
        Result result = execution.decide(end, Writes.COMMITTED).result();
        withoutEffect = result.certainty() == Certainty.NOT_EXECUTED ? result : null;
        if (withoutEffect == null) {
            execution.call().prepare(result);
            prepared = true;
        }
    }

    boolean hadNoEffect() {
        return withoutEffect != null;
    }

    void insert(String key) throws SQLException {
        if (hasRecord()) {
            tables.insert(witness, key);
        }
    }

    /** False in observe mode, and while the engine runs methods unprotected. */
    boolean hasRecord() {
        return execution.call().attempt().fencingToken() != 0;
    }

    /** Ends the call of a method that has not started. The caller's answer lacks the reason, so it is logged. */
    void refuse(Throwable reason) {
        LOG.error("{} did not run: {}", execution.method().name(), String.valueOf(reason));
        finish(Ending.ROLLED_BACK, reason, Result.failed(Certainty.NOT_EXECUTED, "the method was not called"));
    }

    /** Ends the call. {@code failure} is null if the method returned, and {@code end} may then be null too. */
    void end(Ending ending, Throwable failure, AttemptEnd end) {
        if (withoutEffect != null) {
            finish(Ending.ROLLED_BACK, failure, withoutEffect);
            if (ending == Ending.COMMITTED) {
                deleteWitness();
            }
        } else if (ending == Ending.ROLLED_BACK && end != null) {
            endAfterRollback(failure, end);
        } else {
            DecidedEnd decided = end == null ? null : execution.decide(
                    withOwnFacts(end).with(Circumstance.GLOBAL_UNDECIDED, true), Writes.UNWATCHED);
            if (ending == Ending.UNDECIDED && decided != null && decided.action() == Action.HOLD) {
                hold();
            }
            finish(ending, failure, failure == null ? null : decided.result());
        }
    }

    /** The attempt's watch has only what was written outside the transaction. */
    private void endAfterRollback(Throwable failure, AttemptEnd end) {
        AttemptEnd undone = withOwnFacts(end).with(Circumstance.GLOBAL_ROLLBACK, true);
        DecidedEnd decided = execution.decide(undone);
        if (decided.action() == Action.HOLD) {
            hold();
        }
        finish(decided.action() == Action.HOLD ? Ending.UNDECIDED : Ending.ROLLED_BACK, failure, decided.result());
    }

    private AttemptEnd withOwnFacts(AttemptEnd end) {
        return end.with(Circumstance.PREPARED, prepared)
                .with(Circumstance.MAY_HOLD, execution.method().mayHold() && hasRecord());
    }

    private void deleteWitness() {
        try {
            tables.delete(witness.database(), List.of(witness.text()));
        } catch (SQLException e) {
            LOG.warn("An old row of nebis_witness cannot be deleted: {}", e.toString());
        }
    }

    private void hold() {
        try {
            tables.hold(witness);
        } catch (SQLException e) {
            LOG.error("{} may have had an effect outside the global transaction {}, but nebis_witness cannot be "
                    + "written, so a retry may run it again.", execution.method().name(), witness.xid(), e);
        }
    }

    private void finish(Ending ending, Throwable failure, Result result) {
        // Recovery settles a commit whose result was never stored.
        execution.call().endTransaction(ending == Ending.COMMITTED && !prepared ? Ending.UNDECIDED : ending, result);
        Outcome outcome = execution.call().answer().outcome();
        String operation = execution.method().name();
        String xid = witness == null ? null : witness.xid();
        try {
            if (ending == Ending.COMMITTED) {
                events.publishEvent(new IdempotentCommit(operation, traceId, xid));
            } else if (ending == Ending.ROLLED_BACK && (!prepared || outcome != Outcome.FENCED_OFF)) {
                // Recovery may have settled the commit of an attempt that was fenced off, and deleted its witness.
                events.publishEvent(new IdempotentRollback(operation, traceId, xid, failure));
            }
        } catch (RuntimeException e) {
            LOG.error("A listener failed after the global transaction {} of {} had ended.", xid, operation, e);
        }
    }
}
