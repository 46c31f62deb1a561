// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

/**
 * All that decides how an attempt ends, apart from its writes.
 *
 * @param earlierEffect retry advice has run the method again after a run that may have had an outside effect
 * @param guess what the exit means for an {@link Contract#UNDECLARED} method, and otherwise null
 */
public record Facts(Contract contract, Exit exit, Declaration declaration, TransactionEnd transaction,
        boolean earlierEffect, Verdict guess) {
    /** What the method can have changed. */
    public enum Contract {
        DATABASE,
        /** Its value is stored even if it wrote nothing, because its request may have acted on it. */
        DATABASE_STEP,
        EXTERNAL,
        /** An "external" method before the marked start of its effect. So far it can have changed only rows. */
        BEFORE_EFFECT,
        STEPS,
        STEPS_WITHOUT_EFFECT,
        UNDECLARED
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
        /** The engine decides, with a plug-in or by the request's steps. */
        LEFT_TO_ENGINE
    }

    /** How the transaction in which the method ran has ended. */
    public enum TransactionEnd {
        /** Also if there is none, or if the record does not depend on it. */
        COMMITTED,
        /** A declared method has rolled its own transaction back, and has still chosen its value. */
        OWN_ROLLBACK,
        ROLLED_BACK,
        /** The record was to commit in it. */
        ATOMIC_ROLLBACK,
        UNDECIDED;

        /** Returns whether a value that the method has returned can still be its result. */
        public boolean keepsValue() {
            return this == COMMITTED || this == OWN_ROLLBACK;
        }
    }

    /** Returns these facts with another end of the transaction. */
    public Facts after(TransactionEnd end) {
        return new Facts(contract, exit, declaration, end, earlierEffect, guess);
    }

    /** Returns false for an exception or a rollback. */
    public boolean keepsValue() {
        return exit.isValue() && transaction.keepsValue();
    }
}
