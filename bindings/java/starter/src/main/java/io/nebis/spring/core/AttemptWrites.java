// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Certainty;
import io.nebis.spring.compat.SafetyRules;
import io.nebis.spring.effects.Progress;
import io.nebis.spring.effects.WriteWatch;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.rules.AttemptRules;
import io.nebis.spring.rules.Decision;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Declaration;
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

    Progress progress() {
        return watch == null ? Progress.NOT_DECLARED : watch.progress();
    }

    void beforeOutsideEffect() {
        if (watch != null) {
            watch.beforeOutsideEffect();
        }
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

    /** Applies the method's rules to the present writes, and reports what only its older defaults allow. */
    Decision decide(Facts ofExit) {
        AttemptRules rules = method.contract().rules();
        Writes writes = current();
        Facts facts = withProgress(ofExit, writes);
        Decision decision = rules.decide(facts, writes);
        if (watch != null && decision.reason() != Reason.EVIDENT) {
            method.warnings().examine(facts, decision, watch);
        }
        if (decision.reason() == Reason.DOUBTFUL_WRITE) {
            return inDoubt(facts, decision);
        }
        boolean isFreedInGeneral = decision.reason() == Reason.DECLARATION
                && facts.declaration() == Declaration.GENERAL_RETRY && decision.action() == Action.FREE;
        Certainty newest = isFreedInGeneral ? AttemptRules.NEWEST.decide(facts, writes).certainty() : null;
        if ((newest == Certainty.UNKNOWN || newest == Certainty.REJECTED) && !reported.getAndSet(true)) {
            method.compat().rules().generalExceptions().report(method.operation(), "the general "
                    + "retryable-exceptions or classifier has freed a key after a possible effect");
        }
        return decision;
    }

    /** Under older defaults, a transient failure of the database counts like any other exception. */
    private Facts withProgress(Facts ofExit, Writes writes) {
        boolean isTransient = ofExit.has(Circumstance.TRANSIENT_DATABASE_FAILURE)
                || watch != null && watch.hasFailedTransiently();
        Facts facts = ofExit.with(progress()).with(Circumstance.TRANSIENT_DATABASE_FAILURE, isTransient);
        SafetyRules.Rule rule = method.compat().rules().halfDoneRequests();
        if (!isTransient || rule.isEnforced() || facts.progress() == Progress.COMPLETE) {
            return facts;
        }
        Facts older = facts.with(Circumstance.TRANSIENT_DATABASE_FAILURE, false);
        AttemptRules rules = method.contract().rules();
        if (rules.decide(facts, writes).action() != rules.decide(older, writes).action()) {
            rule.report(method.operation(), "database work has failed transiently after an earlier commit, and the "
                    + "half-done request counts as finished");
        }
        return older;
    }

    private Decision inDoubt(Facts facts, Decision held) {
        boolean holds = method.compat().rules().doubtfulFailures().isEnforced();
        Decision decision = holds ? held : method.contract().rules().decide(facts, watch.assumedWrites());
        if (reported.getAndSet(true)) {
            return decision;
        }
        if (holds) {
            LOG.warn("Operation '" + method.name() + "': the outcome is unknown, because " + problem());
        } else if (decision.certainty() != Certainty.UNKNOWN) {
            method.compat().rules().doubtfulFailures().report(method.operation(), problem());
        }
        return decision;
    }

    private String problem() {
        List<String> calls = watch.doubtfulCalls();
        return "the method failed after a statement that may have written. Run it in a transaction that the failure "
                + "rolls back" + (calls.isEmpty() ? "" : ", or list those of " + calls + " that only read in "
                + "nebis.sql.read-only-functions") + " (see docs/guide/spring-writes.md)";
    }
}
