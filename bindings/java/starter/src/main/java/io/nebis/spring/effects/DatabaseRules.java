// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Certainty;
import io.nebis.jni.Response;

/** {@code effects = "database"}: a success is final. Any other result is final only if a write has committed. */
public final class DatabaseRules implements ResultRules {
    /** In atomic mode, the writes are still open when the value is stored, and the record commits with them. */
    private static final Verdict FINAL = Verdict.ifWritten(Certainty.DONE, Certainty.DONE, Certainty.DONE);
    private static final Verdict UNKNOWN = Verdict.ifWritten(Certainty.UNKNOWN, Certainty.UNKNOWN, Certainty.UNKNOWN);

    private final boolean isStep;

    /** A step's value is stored even if it wrote nothing, because its request may have acted on it. */
    public DatabaseRules(boolean isStep) {
        this.isStep = isStep;
    }

    @Override
    public Verdict ofValue(Object value, Response stored, Returned returned) {
        if (returned == Returned.FALLBACK) {
            return Verdict.ifWritten(Certainty.UNKNOWN, Certainty.DONE, Certainty.UNKNOWN);
        }
        return isStep || returned == Returned.SUCCESS ? Verdict.always(Certainty.DONE) : FINAL;
    }

    /** In a global transaction, the writes are not consulted, because its coordinator decides. */
    @Override
    public Verdict ofFailure(Throwable failure, boolean nested) {
        return Verdict.ifWritten(Certainty.UNLISTED, Certainty.REJECTED, Certainty.UNKNOWN);
    }

    @Override
    public Verdict ofCommittedFailure(Throwable failure) {
        return FINAL;
    }

    /** If another transaction has committed, only a part of the work remains, and the value would hide that. */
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
        return listed;
    }
}
