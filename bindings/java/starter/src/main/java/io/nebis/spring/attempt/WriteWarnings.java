// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.rules.Decision;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.support.LoggedFailure;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.WriteWatch;
import io.nebis.spring.watch.effects.Writes;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Warns of a "database" method whose writes are not where Nebis can keep its promise. */
public final class WriteWarnings {
    private static final Log LOG = LogFactory.getLog(WriteWarnings.class);
    private static final int OBSERVED_SUCCESSES = 20;
    private static final String GUIDE = " (see docs/spring/guide.md).";

    private final IdempotentMethod method;
    /** The successes without a write. The first one with a write raises it to the limit. */
    private final AtomicInteger emptySuccesses = new AtomicInteger();
    private final AtomicBoolean reportedSecondCommit = new AtomicBoolean();
    private final AtomicBoolean reportedLateReply = new AtomicBoolean();

    public WriteWarnings(IdempotentMethod method) {
        this.method = method;
    }

    void examine(Facts facts, Decision decision, WriteWatch watch) {
        if (decision.reason() == Reason.HALF_DONE) {
            warn("is half done, because it has failed after a commit. Its key is held until an operator settles it"
                    + GUIDE);
        }
        if (facts.contract() != Contract.DATABASE || decision.action() != Action.STORE) {
            return;
        }
        if (!facts.exit().isFailure()) {
            succeeded(facts, watch);
        } else if (facts.exit() == Exit.TEMPORARY_EXCEPTION && decision.reason() == Reason.EXCEPTION_AFTER_WRITE) {
            warn("has met a temporary exception after a commit. Retries get that exception, although the rows exist. "
                    + "If that commit completes the request, name its method in commitsIn" + GUIDE);
        }
    }

    void wouldRepeat(String effect) {
        warn("has failed, and no retry runs, because it would repeat " + effect + ". Declare that effect, or move it "
                + "into a step. If it may be repeated, wrap it in withoutEffect(), or send a read with the header "
                + "IdempotentCalls.READ (see docs/spring/details.md).");
    }

    void repliesLate() {
        if (!reportedLateReply.getAndSet(true)) {
            warn("commits before it has replied, so duplicates learn only that the request is done. Reply before the "
                    + "method returns. Nebis holds the reply back until the commit.");
        }
    }

    /** The caller does not get this exception, which may be null. */
    void hidesFailure(Throwable failure) {
        LOG.warn("Operation '" + method.name() + "' has failed after the commit of " + method.annotation().commitsIn()
                + ". Its client gets done-not-stored.", LoggedFailure.of(failure, method.operation()));
    }

    private void succeeded(Facts facts, WriteWatch watch) {
        boolean isObserved = emptySuccesses.get() < OBSERVED_SUCCESSES;
        if (isObserved && watch.writes() != Writes.NONE) {
            emptySuccesses.set(OBSERVED_SUCCESSES);
        } else if (isObserved && emptySuccesses.incrementAndGet() == OBSERVED_SUCCESSES) {
            warn("has effects = \"database\", but its first " + OBSERVED_SUCCESSES + " successes wrote nothing that "
                    + "Nebis could see. If it writes on another thread, or to Redis or another service, a retry can "
                    + "repeat that. Write on its own thread, or set effects = \"external\".");
        }
        boolean isReported = facts.progress() == Progress.OVERRUN || reportedSecondCommit.get();
        if (!isReported && watch.hasCommittedTwice() && !reportedSecondCommit.getAndSet(true)) {
            warn("has a second commit. A failure or a crash between its commits leaves the request half done. Use one "
                    + "transaction or steps, or wrap a write that is only a log in withoutEffect()" + GUIDE);
        }
    }

    private void warn(String problem) {
        LOG.warn("Operation '" + method.name() + "' " + problem);
    }
}
