// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Certainty;
import io.nebis.jni.Response;

/** An {@code "external"} method before the marked start of its effect: so far it can have changed only rows. */
public final class BeforeEffectRules extends ExternalRules {
    private static final Verdict UNKNOWN = Verdict.ifWritten(Certainty.UNKNOWN, Certainty.UNKNOWN, Certainty.UNKNOWN);

    @Override
    public Verdict ofValue(Object value, Response stored, Returned returned) {
        boolean failed = returned == Returned.AFTER_ROLLBACK || stored.status() >= 400;
        return failed ? Verdict.ifWritten(Certainty.DONE, Certainty.DONE, Certainty.DONE)
                : super.ofValue(value, stored, returned);
    }

    @Override
    public Verdict ofFailure(Throwable failure, boolean nested) {
        return UNKNOWN;
    }

    @Override
    public Verdict ofRollback(Certainty unwatched) {
        return UNKNOWN;
    }
}
