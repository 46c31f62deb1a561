// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.jni.Certainty;
import io.nebis.jni.Ending;
import io.nebis.jni.Outcome;
import io.nebis.jni.Result;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.core.Execution;
import java.sql.SQLException;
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
        execution.call().joinTransaction(chosen.text());
        try {
            insert(chosen.text());
        } catch (SQLException e) {
            throw new NotExecutedException("The witness of the global transaction " + chosen.xid()
                    + " cannot be inserted into nebis_witness.", e);
        }
    }

    /** Stores the result in the record, which stays PROCESSING. It throws if the transaction must not commit. */
    void prepare(Result result) {
        execution.call().prepare(result);
        prepared = true;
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
        end(Ending.ROLLED_BACK, reason, Result.failed(Certainty.NOT_EXECUTED, "the method was not called"));
    }

    /** Ends the call. {@code failure} and its classification {@code result} are null if the method returned. */
    void end(Ending ending, Throwable failure, Result result) {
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
