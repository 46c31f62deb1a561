// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.spring.watch.effects.Progress;
import java.util.EnumSet;
import java.util.Set;

/**
 * All that decides how an attempt ends, apart from its writes.
 *
 * @param earlierEffect an outside effect may have started that the exit does not show, as in a run before a retry
 */
public record Facts(Contract contract, Exit exit, Declaration declaration, TransactionEnd transaction,
        boolean earlierEffect, Set<Circumstance> circumstances, Progress progress) {
    /** What the method can have changed. */
    public enum Contract {
        DATABASE,
        /** Its value is stored even if it wrote nothing, because its request may have acted on it. */
        DATABASE_STEP,
        EXTERNAL,
        /** An "external" method before the marked start of its effect. So far it can have changed only rows. */
        BEFORE_EFFECT,
        STEPS,
        STEPS_WITHOUT_EFFECT
    }

    /** How the method ended. */
    public enum Exit {
        SUCCESS,
        /** A value of which the application has not said whether it is a success. */
        OTHER_VALUE,
        /** A value that the failure expression matches, or a form with errors. */
        FAILURE_VALUE,
        ERROR_STATUS,
        /** 429 or 503. */
        RETRY_STATUS,
        /** Advice has returned a value in place of the method's exception. */
        FALLBACK,
        EXCEPTION,
        /** It says nothing about the request, however often it repeats, such as a timeout. */
        TEMPORARY_EXCEPTION,
        /** An exception after which the method's transaction commits. */
        COMMITTED_EXCEPTION;

        /** Returns whether a value stands for the attempt. */
        public boolean isValue() {
            return compareTo(EXCEPTION) < 0;
        }

        /** Returns whether the caller would learn that the method has failed, or get a substitute for its value. */
        public boolean isFailure() {
            return this != SUCCESS && this != OTHER_VALUE;
        }
    }

    /** What the application has said about the exit. */
    public enum Declaration {
        NONE,
        MARKED_NOT_EXECUTED,
        /** By the exception's type, or by a list or classifier of this operation. */
        RETRY,
        /** By a list or classifier for all operations, which cannot know what this method has done. */
        GENERAL_RETRY,
        REFUSAL,
        UNKNOWN,
        DONE,
        /** The engine decides by the request's steps. */
        LEFT_TO_ENGINE;

        /** Returns whether the rules follow it. A general rule frees no key by itself. */
        public boolean decides() {
            return this != NONE && this != GENERAL_RETRY;
        }
    }

    /** How the transaction in which the method ran has ended. */
    public enum TransactionEnd {
        /** Also if there is none, or if the record does not depend on it. */
        COMMITTED,
        /** The method has rolled its own transaction back, and has still chosen its value. */
        OWN_ROLLBACK,
        ROLLED_BACK,
        UNDECIDED;

        /** Returns whether a value that the method has returned can still be its result. */
        public boolean keepsValue() {
            return this == COMMITTED || this == OWN_ROLLBACK;
        }
    }

    /** The facts that only some attempts have. */
    public enum Circumstance {
        /** Nebis has seen a committed write, or an outside effect that the method does not declare. */
        SEEN_EFFECT,
        /** Advice has answered without calling the method. */
        NOT_STARTED,
        /** Advice has cancelled the method, whose work may go on. */
        CANCELLED,
        /** The record could not be written in the method's transaction, which was therefore rolled back. */
        RECORD_NOT_WRITTEN,
        /** Nothing is known about the value, because it comes after the commit. */
        UNEXAMINED_VALUE,
        /** The declaration comes from a list. The engine applies the lists itself, and words its answer by them. */
        LISTED,
        /** The method does not accept repeats with {@code on-unknown: retry}. */
        MAY_HOLD,
        /** The value is about to commit together with the record. */
        COMMITS_WITH_RECORD,
        /** The method's global transaction was rolled back. */
        GLOBAL_ROLLBACK,
        /** The method's global transaction may still commit or roll back. */
        GLOBAL_UNDECIDED,
        /** The record already has the result for the commit of that transaction. */
        PREPARED,
        /** The attempt resumes an abandoned request, without its HTTP request. */
        RESUMED,
        /** A step has thrown the exception, or {@code final-exceptions} lists it. */
        EXPLAINED,
        /** The exception is a library's, and the application has given it no meaning. See {@code Bugs}. */
        BUG,
        /** The call has ended without a reply, as when it is cancelled. That is no answer to the request. */
        NO_REPLY,
        /** The method has returned a status of 500 or more, and has a resolver that can tell what has happened. */
        RESOLVABLE_ERROR,
        /** Database work has failed in a way that says nothing about the request, such as a lock time-out. */
        TRANSIENT_DATABASE_FAILURE
    }

    /** Creates facts without circumstances. */
    public Facts(Contract contract, Exit exit, Declaration declaration, TransactionEnd transaction,
            boolean earlierEffect) {
        this(contract, exit, declaration, transaction, earlierEffect, Set.of(), Progress.NOT_DECLARED);
    }

    /** Returns these facts with another end of the transaction. */
    public Facts after(TransactionEnd end) {
        return new Facts(contract, exit, declaration, end, earlierEffect, circumstances, progress);
    }

    /** Returns these facts for an attempt whose effect has started after all. */
    public Facts afterEffect() {
        return new Facts(contract, exit, declaration, transaction, true, circumstances, progress);
    }

    /** Returns these facts with or without a circumstance. */
    public Facts with(Circumstance circumstance, boolean holds) {
        if (has(circumstance) == holds) {
            return this;
        }
        Set<Circumstance> changed = EnumSet.of(circumstance);
        changed.addAll(circumstances);
        changed.removeIf(one -> one == circumstance && !holds);
        return new Facts(contract, exit, declaration, transaction, earlierEffect, changed, progress);
    }

    /** Returns these facts with another progress. */
    public Facts with(Progress other) {
        return other == progress ? this
                : new Facts(contract, exit, declaration, transaction, earlierEffect, circumstances, other);
    }

    public boolean has(Circumstance circumstance) {
        return circumstances.contains(circumstance);
    }

    /** Returns false for an exception or a rollback. */
    public boolean keepsValue() {
        return exit.isValue() && transaction.keepsValue();
    }
}
