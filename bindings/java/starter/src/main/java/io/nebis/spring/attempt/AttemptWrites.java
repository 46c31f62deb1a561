// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.rules.AttemptRules;
import io.nebis.spring.rules.Decision;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.WriteWatch;
import io.nebis.spring.watch.effects.Writes;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** The writes of one attempt, and what a doubt about them means for a failure. */
final class AttemptWrites {
    private static final Log LOG = LogFactory.getLog(AttemptWrites.class);

    private final IdempotentMethod method;
    private final WriteWarnings warnings;
    /** Null unless the method's writes are watched. */
    private final WriteWatch watch;
    private final AtomicBoolean warned = new AtomicBoolean();

    AttemptWrites(IdempotentMethod method, WriteWarnings warnings, WriteWatch watch) {
        this.method = method;
        this.warnings = warnings;
        this.watch = watch;
    }

    Progress progress() {
        return watch == null ? Progress.NOT_DECLARED : watch.progress();
    }

    void beforeOutsideEffect() {
        if (watch != null) {
            watch.beforeOutsideEffect();
        }
    }

    void beforeSeenEffect() {
        if (watch != null) {
            watch.beforeSeenEffect();
        }
    }

    /**
     * Describes the writes that a retry would repeat, or returns null. A request's steps have their own watches. Only
     * the rows that commit with its record can be in doubt although its journal is not marked.
     */
    String repeatable(boolean hasMarkedJournal) {
        Writes writes = watch == null ? Writes.NONE : watch.writes();
        if (method.hasSteps() && (hasMarkedJournal || method.effects() != DeclaredEffects.DATABASE)) {
            return writes == Writes.NONE ? null : "a write outside its steps";
        }
        return writes == Writes.COMMITTED ? "a committed write" : null;
    }

    /** Asks the record about a commit whose reply was lost and, if that matters, the databases about other doubts. */
    void resolve(boolean doubtsMatter) {
        if (watch != null && (doubtsMatter || progress() != Progress.NOT_DECLARED)) {
            watch.resolveCommits();
        }
        if (watch != null && doubtsMatter) {
            watch.resolveDoubts();
        }
    }

    /** Applies the rules to the present writes, and warns of what the application should change. */
    Decision decide(Facts ofExit) {
        if (watch == null) {
            return preview(ofExit);
        }
        Facts facts = withWatched(ofExit);
        Decision decision = AttemptRules.decide(facts, watch.writes());
        if (decision.reason() != Reason.EVIDENT) {
            warnings.examine(facts, decision, watch);
        }
        if (decision.reason() == Reason.DOUBTFUL_WRITE && !warned.getAndSet(true)) {
            LOG.warn("Operation '" + method.name() + "': the outcome is unknown, because " + problem());
        }
        return decision;
    }

    /** The same without the warnings. */
    Decision preview(Facts ofExit) {
        return watch == null ? AttemptRules.decide(ofExit, Writes.UNWATCHED)
                : AttemptRules.decide(withWatched(ofExit), watch.writes());
    }

    private Facts withWatched(Facts ofExit) {
        boolean isTransient = ofExit.has(Circumstance.TRANSIENT_DATABASE_FAILURE) || watch.hasFailedTransiently();
        return ofExit.with(watch.progress()).with(Circumstance.TRANSIENT_DATABASE_FAILURE, isTransient);
    }

    private String problem() {
        List<String> calls = watch.doubtfulCalls();
        return "the method failed after a statement that may have written. Run it in a transaction that the failure "
                + "rolls back" + (calls.isEmpty() ? "" : ", or list those of " + calls + " that only read in "
                + "nebis.sql.read-only-functions") + " (see docs/spring/details.md)";
    }
}
