// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.declare.EffectsContract;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.watch.ExecutorHook;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.Writes;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A task of one of Spring's executors, whose writes and calls count for the attempt that has submitted it. It does not
 * become the thread's attempt, because it may outlast that.
 */
public final class SubmittedTask implements EffectScope.Task, ExecutorHook.Droppable {
    private final AttemptContext attempt;
    private final Runnable work;
    private final Thread submittingThread = Thread.currentThread();
    private final Object submittingScope = EffectScope.current();
    /** It was submitted inside {@code withoutEffect}. */
    private final boolean isExempt = EffectScope.isExempt();
    /** Null unless its writes are watched. */
    private final Effects effects;
    /** The attempts that do not free their keys before it has ended. */
    private final List<OutsideEffects> waiting;
    private final AtomicBoolean isQueued = new AtomicBoolean(true);
    /** The attempts that have been told of a write. Only the task's thread uses it. */
    private final List<OutsideEffects> marked = new ArrayList<>(0);

    private SubmittedTask(AttemptContext attempt, Runnable work) {
        this.attempt = attempt;
        this.work = work;
        EffectsContract contract = attempt.method().contract();
        effects = contract.watchesWrites() && !isExempt ? new Effects(contract.resolver()) : null;
        waiting = isExempt ? List.of()
                : submitter().affected(true).stream().filter(one -> one.dependsOnTask(effects != null)).toList();
    }

    /** Runs on the submitting thread, as a {@code TaskDecorator}. */
    public static Runnable decorate(Runnable work) {
        Object scope = EffectScope.current();
        OutsideEffects outside = OutsideEffects.of(scope);
        if (outside == null || outside.affected(true).isEmpty()
                || scope instanceof AttemptContext && outside.hasCommitted()) {
            return work;
        }
        SubmittedTask task = new SubmittedTask(
                scope instanceof SubmittedTask outer ? outer.attempt : (AttemptContext) scope, work);
        if (!task.attempt.call().closed().isDone()) {
            task.attempt.attempt(); // keeps it readable after the call has closed
        }
        task.waiting.forEach(one -> one.seen().taskSubmitted());
        return task;
    }

    /** Returns whether this thread runs a task for which the attempt would wait. */
    static boolean isRunningFor(OutsideEffects outside) {
        return EffectScope.carried() instanceof SubmittedTask task && task.waiting.contains(outside);
    }

    OutsideEffects submitter() {
        return attempt.results().outsideEffects();
    }

    @Override
    public void run() {
        boolean isAwaited = isQueued.getAndSet(false);
        try {
            if (Thread.currentThread() == submittingThread && EffectScope.current() == submittingScope) {
                work.run(); // the pool is full, so the work is part of the submitter's transaction
            } else {
                EffectScope.runIn(this, isExempt, this::runWatched);
            }
        } finally {
            if (isAwaited) {
                waiting.forEach(one -> one.seen().taskEnded());
            }
        }
    }

    @Override
    public void dropped() {
        if (isQueued.getAndSet(false)) {
            waiting.forEach(one -> one.seen().taskEnded());
        }
    }

    /** The scope of a Mono can reach another request's code, which must never get its keys. */
    @Override
    public Object context() {
        return submitter().isFinished() || attempt instanceof MonoAttempt ? null : attempt;
    }

    @Override
    public void withoutWrites(Runnable part) {
        if (effects == null) {
            part.run();
        } else {
            effects.withoutEffect(part);
        }
    }

    @Override
    public Runnable beforeEffect(String effect) {
        return submitter().beforeEffect(effect);
    }

    /** A "database" method may send a notice from a task, so the call is not refused. */
    @Override
    public void beforeKeyedCall(String destination) {
        beforeEffect("the call to " + destination);
    }

    @Override
    public void calledWithNewKey(String destination) {
        attempt.calledWithNewKey(destination);
    }

    private void runWatched() {
        if (effects == null) {
            work.run();
            return;
        }
        if (attempt.method().hasSteps()) {
            effects.leaveOutSteps();
        }
        effects.guardWrites(this::beforeWrite);
        effects.start();
        try {
            work.run();
        } finally {
            effects.stop();
            endWriting();
        }
    }

    private void beforeWrite() {
        List<OutsideEffects> attempts = submitter().affected(true);
        attempts.forEach(OutsideEffects::markRecord);
        for (OutsideEffects one : attempts) {
            one.seen().startWriting();
            marked.add(one);
        }
    }

    private void endWriting() {
        try {
            if (marked.stream().anyMatch(one -> !one.isFinished())) {
                effects.resolveDoubts();
            }
        } finally {
            marked.forEach(one -> one.seen().endWriting(effects.writes() != Writes.NONE));
        }
    }
}
