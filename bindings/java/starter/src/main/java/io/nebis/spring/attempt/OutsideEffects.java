// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.NativeCall;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.support.AttemptsBeforeEffect;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.GlobalWrites;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.SeenEffects;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * What one attempt does beside the writes of its own thread. Each such effect also counts for the calling attempts.
 *
 * <p>An "external" method declares its outside effects, so for it they only mark the start. For a "database" method
 * and a request with steps, they are {@link SeenEffects}, which no retry may repeat.
 */
final class OutsideEffects implements AttemptsBeforeEffect.Attempt {
    private static final Log LOG = LogFactory.getLog(OutsideEffects.class);

    private enum Start { PENDING, STARTED, RULED_OUT }

    private final IdempotentMethod method;
    private final NativeCall call;
    private final AttemptWrites writes;
    private final SeenEffects seen;
    private final PendingTasks tasks;
    private final AtomicReference<Start> start;
    /** Identifies the request of a method with {@code marksEffectStart}, or is null. */
    private final Object request;
    /** The attempts whose seen effects include this one's. */
    private final Set<OutsideEffects> told = ConcurrentHashMap.newKeySet(0);
    /** Null for a step too, because its request has told the callers, and may repeat the call. */
    private volatile OutsideEffects caller;
    private volatile boolean runsInCallersTask;
    private volatile boolean hasCommitted;
    private volatile boolean hasMarkedJournal;

    OutsideEffects(IdempotentMethod method, NativeCall call, AttemptWrites writes, InboundRequest inbound) {
        request = method.annotation().marksEffectStart() ? inbound.notes() : null;
        this.writes = writes;
        this.method = method;
        this.call = call;
        seen = new SeenEffects();
        tasks = new PendingTasks(this, method);
        start = new AtomicReference<>(method.annotation().marksEffectStart() ? Start.PENDING : Start.STARTED);
    }

    /** Takes what {@link EffectScope#current} returns, or the context of a Mono. Returns null for anything else. */
    static OutsideEffects of(Object scope) {
        return scope instanceof AttemptContext attempt ? attempt.results().outsideEffects()
                : scope instanceof SubmittedTask task ? task.submitter() : null;
    }

    /** The method starts. {@code outer} is the attempt or the task that calls it, or null. */
    void enteredFrom(Object outer) {
        caller = method.isStep() ? null : of(outer);
        runsInCallersTask = outer instanceof SubmittedTask;
        hasCommitted = false;
        seen.reopen();
        if (isBeforeEffect()) {
            AttemptsBeforeEffect.add(this);
        } else if (isEffectOfCallers()) {
            List<OutsideEffects> attempts = affected(false);
            start(ofMethod(), method.hasSteps() ? attempts.subList(1, attempts.size()) : attempts);
        }
    }

    /** The attempt's result is decided. */
    void ended(boolean hadNoEffect) {
        if (method.annotation().marksEffectStart()) {
            AttemptsBeforeEffect.remove(this);
        }
        if (hadNoEffect && isEffectOfCallers()) {
            told.stream().filter(attempt -> attempt != this && told.remove(attempt))
                    .forEach(attempt -> attempt.seen.withdrawAll(this));
        }
    }

    SeenEffects seen() {
        return seen;
    }

    PendingTasks tasks() {
        return tasks;
    }

    /** Returns whether a task could have an effect that counts. {@code isWatched} is about the task's writes. */
    boolean dependsOnTask(boolean isWatched) {
        return isWatched || !declaresEffects() || isBeforeEffect();
    }

    void pauseTasks() {
        seen.pauseTasks();
        call.closed().thenRun(seen::resumeTasks);
    }

    /** Returns what a retry would repeat, or null. {@code known} describes the attempt's own writes, or is null. */
    String conclude(boolean retryMayRun, String known) {
        if (!retryMayRun || known != null || !tasks.outlastWait()) {
            return seen.conclude(known);
        }
        try {
            seen.mark(writes::beforeSeenEffect); // without it, the task's markEffectStart() would throw
        } catch (IllegalStateException | NativeException unmarked) {
            LOG.debug("Operation '" + method.name() + "' is held without a mark", unmarked);
        }
        return seen.conclude("a task that was still running");
    }

    /** The method's own transaction has committed. No retry of this method repeats what follows. */
    void committed() {
        hasCommitted = true;
        seen.resumeTasks();
    }

    boolean hasCommitted() {
        return hasCommitted;
    }

    boolean hasMarkedJournal() {
        return hasMarkedJournal;
    }

    /** Returns whether the request is complete, or the attempt has ended. */
    boolean isFinished() {
        boolean isComplete = writes.progress() != Progress.NOT_DECLARED && writes.progress() != Progress.INCOMPLETE;
        return isComplete || call.closed().isDone();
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

    void markStart() {
        start(declaresEffects() ? ofMethod() : "the effect after markEffectStart()", affected(false));
    }

    /** Returns whether the method marks the start of its effect, and has not reached that mark. */
    boolean isBeforeEffect() {
        return start.get() != Start.STARTED;
    }

    /** Forbids the effect from now on. Returns false if it has started. */
    boolean ruleOut() {
        return start.compareAndExchange(Start.PENDING, Start.RULED_OUT) != Start.STARTED;
    }

    /** Returns what takes the effect back. The marks stay. */
    Runnable beforeEffect(String effect) {
        List<OutsideEffects> counting =
                !declaresEffects() || isBeforeEffect() ? start(effect, affected(true)) : List.of();
        return () -> counting.forEach(attempt -> attempt.seen.withdrawOne(this));
    }

    /** {@code isBranch} says that the call is part of a global transaction which began below the method. */
    void beforeKeyedCall(String destination, boolean isBranch) {
        // The rollback of a global transaction also undoes the call. That of a step may free its request, whose retry
        // then has new step keys.
        boolean isUndone = isBranch || "hooked".equals(method.mode());
        boolean followsEffect = method.hasSteps() && call.hasStepEffects(); // a refusal would leave it half done
        if (method.effects() == DeclaredEffects.DATABASE && !isUndone && !followsEffect) {
            String problem = StartupChecks.describe(method.method()) + " has effects = \"database\", but calls "
                    + destination + ", which a rollback does not undo. Move the call into an @IdempotentStep with "
                    + "effects = \"external\", or give this method those effects. If the call changes nothing, send it "
                    + "with the header OutgoingCalls.READ.";
            LOG.warn("The call was not sent: " + problem); // a fallback may hide the exception
            throw new IllegalStateException(problem); // Nebis' own exceptions would ask the client to retry
        }
        start(isUndone ? null : "the call to " + destination, affected(false));
    }

    /**
     * Returns this attempt and its callers. {@code mayFollow} says that the effect may come after their work, as that
     * of a task does. Those that are finished are then left out.
     */
    List<OutsideEffects> affected(boolean mayFollow) {
        List<OutsideEffects> attempts = new ArrayList<>(2);
        boolean skips = mayFollow;
        for (OutsideEffects next = this; next != null; next = next.caller) {
            if (!skips || !next.isFinished()) {
                attempts.add(next);
            }
            skips |= next.runsInCallersTask;
        }
        return attempts;
    }

    /** Keeps a crash from freeing the key. Throws if the write or effect must not follow. */
    void markRecord() {
        seen.mark(() -> {
            try {
                if (!method.hasSteps()) {
                    writes.beforeSeenEffect();
                } else if (method.mayHold() && !hasMarkedJournal) {
                    call.markOwnEffect();
                    hasMarkedJournal = true;
                }
            } catch (NativeException refused) {
                throw new IllegalStateException("Nebis has stopped an effect of operation '" + method.name()
                        + "', because " + refused.getMessage() + ". Retry with the same key.", refused);
            }
        });
    }

    /**
     * The effect counts only once all records have their marks, so a mark that fails frees the key. It is null for
     * a branch of a global transaction, which stands for it. Any effect inside one is taken for a branch.
     * Returns the attempts for which it counts.
     */
    private List<OutsideEffects> start(String effect, List<OutsideEffects> attempts) {
        boolean counts = effect != null && GlobalWrites.transaction() == null;
        for (OutsideEffects attempt : attempts) {
            attempt.checkNotRuledOut(attempt.start.get());
            if (attempt.declaresEffects()) {
                attempt.writes.beforeOutsideEffect();
            } else {
                attempt.seen.mark(attempt.writes::beforeOutsideEffect);
            }
            if (counts && !attempt.declaresEffects() && !attempt.isFinished()) {
                attempt.markRecord();
            }
        }
        List<OutsideEffects> counting = new ArrayList<>(attempts.size());
        for (OutsideEffects attempt : attempts) {
            attempt.checkNotRuledOut(attempt.start.compareAndExchange(Start.PENDING, Start.STARTED));
            if (counts && !attempt.declaresEffects()) {
                attempt.seen.add(this, effect);
                told.add(attempt);
                counting.add(attempt);
            }
        }
        return counting;
    }

    private void checkNotRuledOut(Start state) {
        if (state == Start.RULED_OUT) {
            throw new IllegalStateException("operation '" + method.name() + "' has failed and freed its key, so its "
                    + "effect must not start. Call markEffectStart() before you pass the work to another thread.");
        }
    }

    private boolean isEffectOfCallers() {
        return method.effects() != DeclaredEffects.DATABASE || method.hasSteps();
    }

    private boolean declaresEffects() {
        return method.effects() == DeclaredEffects.EXTERNAL && !method.hasSteps();
    }

    private String ofMethod() {
        return "the effect of operation '" + method.name() + "'";
    }
}
