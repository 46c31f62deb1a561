// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Certainty;
import io.nebis.jni.Response;

/** {@code effects = "external"}: a value is final, and an exception leaves the outcome unknown. */
public sealed class ExternalRules implements ResultRules permits BeforeEffectRules, StepRequestRules {
    private static final Verdict FINAL = Verdict.always(Certainty.DONE);
    private static final Verdict UNKNOWN = Verdict.always(Certainty.UNKNOWN);

    @Override
    public Verdict ofValue(Object value, Response stored, Returned returned) {
        return FINAL;
    }

    @Override
    public Verdict ofFailure(Throwable failure, boolean nested) {
        return UNKNOWN;
    }

    @Override
    public Verdict ofCommittedFailure(Throwable failure) {
        return UNKNOWN;
    }

    /** The method's rows are lost, but its other effects remain. */
    @Override
    public Verdict ofRollback(Certainty unwatched) {
        return UNKNOWN;
    }

    @Override
    public Verdict ofUndecidedTransaction() {
        return UNKNOWN;
    }

    @Override
    public boolean decidesWhenHidden(Throwable failure, boolean listed) {
        return true;
    }
}
