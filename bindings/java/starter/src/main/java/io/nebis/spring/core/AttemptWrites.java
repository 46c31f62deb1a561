// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Behaviour;
import io.nebis.jni.Certainty;
import io.nebis.spring.effects.Verdict;
import io.nebis.spring.effects.WriteWatch;
import io.nebis.spring.effects.Writes;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** The writes of one attempt, and what a doubt about them means for a failure. */
final class AttemptWrites {
    private static final Log LOG = LogFactory.getLog(AttemptWrites.class);

    private final ProtectedMethod method;
    /** Null unless the method's writes are watched. */
    private final WriteWatch watch;
    private final AtomicBoolean reported = new AtomicBoolean();

    AttemptWrites(ProtectedMethod method, WriteWatch watch) {
        this.method = method;
        this.watch = watch;
    }

    Writes current() {
        return watch == null ? Writes.UNWATCHED : watch.writes();
    }

    void resolveDoubts() {
        if (watch != null) {
            watch.resolveDoubts();
        }
    }

    /** Applies the verdict for an exception or a rollback. */
    Certainty judgeFailure(Verdict verdict) {
        Writes writes = current();
        if (writes != Writes.POSSIBLE || !verdict.dependsOnWrites()) {
            return verdict.given(writes);
        }
        boolean holds = method.has(Behaviour.HOLDS_DOUBTFUL_FAILURES);
        Certainty certainty = holds ? Certainty.UNKNOWN : verdict.given(watch.assumedWrites());
        if (reported.getAndSet(true)) {
            return certainty;
        }
        if (holds) {
            LOG.warn("Operation '" + method.name() + "': the outcome is unknown, because " + problem());
        } else if (certainty != Certainty.UNKNOWN) {
            method.operation().reportUnenforced(Behaviour.HOLDS_DOUBTFUL_FAILURES, problem());
        }
        return certainty;
    }

    private String problem() {
        List<String> calls = watch.doubtfulCalls();
        return "the method failed after a statement that may have written. Run it in a transaction that the failure "
                + "rolls back" + (calls.isEmpty() ? "" : ", or list those of " + calls + " that only read in "
                + "nebis.sql.read-only-functions") + " (see docs/guide/spring-writes.md)";
    }
}
