// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.Result;
import io.nebis.engine.foreign.NativeException;
import io.nebis.jni.Certainty;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.rules.Facts.Circumstance;
import org.springframework.transaction.TransactionStatus;

/** What {@link AtomicAttempt} and {@link StepsAttempt} need of the transaction that is to commit their record. */
record RecordTransaction(Execution execution, Database database) {
    static final String MISSING = "is not running in a transaction of its DataSource. Use proxy-based transaction "
            + "management with synchronization";
    /** Spring would roll it back in silence, and the caller would get the second try's value. */
    static final String REUSED = "was retried inside its failed transaction. Give the retry advice @Order(2000), so "
            + "that each try has its own transaction.";

    static Result rolledBack() {
        return Result.failed(Certainty.NOT_EXECUTED, "the transaction was rolled back");
    }

    /** Returns null if it is {@link #MISSING}. */
    TransactionStatus current() {
        TransactionStatus status = DeferredWrites.currentStatus();
        return status != null && database.isInTransaction() ? status : null;
    }

    /** Describes an attempt whose record could not be written. */
    AttemptEnd withoutRecord() {
        return execution.evident(Circumstance.RECORD_NOT_WRITTEN, rolledBack());
    }

    /** For retry advice between Nebis and the transaction, after a commit that failed or had an exception. */
    IdempotentException mayHaveCommitted() {
        return new IdempotentException(describe("may have committed, so it cannot be retried within this call. Move "
                + "the retry advice to a method of another bean that calls this one."));
    }

    NotExecutedException fencedOff() {
        return new NotExecutedException(describe("was rolled back, because it no longer owns its record"));
    }

    NotExecutedException refused(NativeException refusal) {
        return new NotExecutedException(describe("was rolled back: " + refusal.getMessage()), refusal);
    }

    String describe(String what) {
        return "operation '" + execution.method().name() + "' " + what;
    }
}
