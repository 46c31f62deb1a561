// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.jni.Response;

/** What values and exceptions mean for a method that does not declare its effects. */
public interface Guesses {
    /** {@code stored} is the rendered response or the encoded value. */
    Verdict ofValue(Object value, Response stored, boolean isFallback);

    /** A {@code nested} exception comes from another protected method, and says nothing about this one's effects. */
    Verdict ofFailure(Throwable failure, boolean nested);

    /** For an exception after which the method's transaction commits. */
    Verdict ofCommittedFailure(Throwable failure);

    /** Returns whether the method's exception still decides after advice has replaced it. */
    boolean decidesWhenHidden(Throwable failure);

    /** Returns whether a listener's exception is about its message, and so is no sign of an outage. */
    boolean isRefusal(Throwable failure);
}
