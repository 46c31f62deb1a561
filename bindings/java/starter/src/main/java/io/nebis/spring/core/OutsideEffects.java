// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.checks.StartupChecks;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.effects.Progress;
import io.nebis.spring.support.AttemptsBeforeEffect;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** What one attempt has done outside its databases, as far as it has said. It also counts for the calling attempt. */
final class OutsideEffects implements CallingAttempt, AttemptsBeforeEffect.Attempt {
    private static final Log LOG = LogFactory.getLog(OutsideEffects.class);

    private enum Start { PENDING, STARTED, RULED_OUT }

    private final ProtectedMethod method;
    private final AttemptWrites writes;
    private final AtomicReference<Start> start;
    /** Identifies the request of a method with {@code marksEffectStart}, or is null. */
    private final Object request;
    private volatile Object caller;

    OutsideEffects(ProtectedMethod method, AttemptWrites writes, InboundRequest inbound) {
        request = method.annotation().marksEffectStart() ? inbound.notes() : null;
        this.writes = writes;
        this.method = method;
        start = new AtomicReference<>(method.annotation().marksEffectStart() ? Start.PENDING : Start.STARTED);
    }

    /** The method starts. {@code outer} is the attempt of the protected method that calls it, or null. */
    void enteredFrom(Object outer) {
        caller = outer;
        if (method.effects() != DeclaredEffects.DATABASE && !isBeforeEffect()) {
            markStart();
        } else if (isBeforeEffect()) {
            AttemptsBeforeEffect.add(this);
        }
    }

    /** The attempt's result is decided. */
    void ended() {
        if (method.annotation().marksEffectStart()) {
            AttemptsBeforeEffect.remove(this);
        }
    }

    @Override
    public boolean mayOwnThisThread() {
        Object ofThread = CurrentRequest.get().notes();
        return ofThread == null || ofThread == request;
    }

    @Override
    public void suspectStart() {
        boolean isComplete = writes.progress() == Progress.COMPLETE; // no effect of its own may follow that commit
        if (isComplete || !start.compareAndSet(Start.PENDING, Start.STARTED)) {
            return;
        }
        try {
            markStart();
        } catch (RuntimeException unmarked) {
            LOG.warn("Operation '" + method.name() + "' may have started its effect on another thread, and its record "
                    + "has no mark. A crash now would let it run again.", unmarked);
        }
    }

    /** The effect counts as started only once all records have their marks, so a mark that fails frees the key. */
    void markStart() {
        checkNotRuledOut(start.get());
        writes.beforeOutsideEffect();
        if (caller instanceof IdempotentContext outer) {
            outer.markEffectStart();
        }
        checkNotRuledOut(start.compareAndExchange(Start.PENDING, Start.STARTED));
    }

    private void checkNotRuledOut(Start state) {
        if (state == Start.RULED_OUT) {
            throw new IllegalStateException("operation '" + method.name() + "' has failed and freed its key, so its "
                    + "effect must not start. Call markEffectStart() before you pass the work to another thread.");
        }
    }

    /** Returns whether the method marks the start of its effect, and has not reached that mark. */
    boolean isBeforeEffect() {
        return start.get() != Start.STARTED;
    }

    /** Forbids the effect from now on. Returns false if it has started. */
    boolean ruleOut() {
        return start.compareAndExchange(Start.PENDING, Start.RULED_OUT) != Start.STARTED;
    }

    @Override
    public void beforeKeyedCall(String destination) {
        beforeKeyedCall(destination, false);
    }

    /** {@code isBranch} says that the call is part of a global transaction which began below the method. */
    void beforeKeyedCall(String destination, boolean isBranch) {
        // The rollback of a global transaction also undoes the call. That of a step may free its request, whose retry
        // then has new step keys.
        if (method.effects() == DeclaredEffects.DATABASE && !isBranch && !"hooked".equals(method.mode())) {
            String problem = StartupChecks.describe(method.method()) + " has effects = \"database\", but calls "
                    + destination + ", which a rollback does not undo. Move the call into an @IdempotentStep with "
                    + "effects = \"external\", or give this method those effects. If the call changes nothing, send it "
                    + "with the header OutgoingCalls.READ.";
            LOG.warn("The call was not sent: " + problem); // a fallback may hide the exception
            throw new IllegalStateException(problem); // Nebis' own exceptions would ask the client to retry
        }
        markStart();
    }
}
