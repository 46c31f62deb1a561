// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Certainty;
import io.nebis.jni.Response;
import io.nebis.spring.RejectedException;

/** Decides the results that neither the application's exception lists nor its classifier decide. */
public interface ResultRules {
    /** {@code stored} is the rendered response or the encoded value. */
    Verdict ofValue(Object value, Response stored, Returned returned);

    /** A {@code nested} exception comes from another protected method, and says nothing about this one's effects. */
    Verdict ofFailure(Throwable failure, boolean nested);

    /** For an exception after which the method's transaction commits. */
    Verdict ofCommittedFailure(Throwable failure);

    /** For a method that returned, but whose transaction was rolled back. */
    Verdict ofRollback(Certainty unwatched);

    /** For a transaction that may or may not have committed. */
    Verdict ofUndecidedTransaction();

    /** Returns whether the method's exception still decides after advice has replaced it. */
    boolean decidesWhenHidden(Throwable failure, boolean listed);

    /** Returns whether a listener's exception is about its message, and so is no sign of an outage. */
    default boolean isRefusal(Throwable failure) {
        return failure instanceof RejectedException;
    }
}
