// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import io.nebis.jni.Certainty;
import io.nebis.spring.effects.Writes;

/** What a value or an exception means for the record, for each state of the attempt's {@link Writes}. */
public record Verdict(Certainty unwatched, Certainty withoutWrites, Certainty afterCommit, Certainty inDoubt) {
    /** Returns the verdict that does not depend on writes. */
    public static Verdict always(Certainty certainty) {
        return new Verdict(certainty, certainty, certainty, certainty);
    }

    /** Returns the verdict that releases the key if nothing was written. */
    public static Verdict ifWritten(Certainty unwatched, Certainty afterCommit, Certainty inDoubt) {
        return new Verdict(unwatched, Certainty.NOT_EXECUTED, afterCommit, inDoubt);
    }

    /** Returns whether a write would change the result. */
    public boolean dependsOnWrites() {
        return withoutWrites != afterCommit || withoutWrites != inDoubt;
    }

    /** Applies the verdict. A possible write counts as one that has committed, which keeps a value. */
    public Certainty given(Writes writes) {
        return switch (writes) {
            case UNWATCHED -> unwatched;
            case NONE -> withoutWrites;
            case COMMITTED, POSSIBLE -> afterCommit;
            case IN_DOUBT -> inDoubt;
        };
    }
}
