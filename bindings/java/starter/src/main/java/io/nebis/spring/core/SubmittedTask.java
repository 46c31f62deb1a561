// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.effects.Effects;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.support.EffectScope;
import java.util.ArrayList;
import java.util.List;

/**
 * A task of one of Spring's executors, whose writes and calls count for the attempt that has submitted it. It does not
 * become the thread's attempt, because it may outlast that.
 */
final class SubmittedTask implements EffectScope.Task, Runnable {
    private final AttemptContext attempt;
    private final Runnable work;
    private final Thread submittingThread = Thread.currentThread();
    private final Object submittingScope = EffectScope.current();
    /** It was submitted inside {@code withoutEffect}. */
    private final boolean isExempt = EffectScope.isExempt();
    /** Null unless its writes are watched. */
    private final Effects effects;
    /** The attempts that have been told of a write. Only the task's thread uses it. */
    private final List<OutsideEffects> marked = new ArrayList<>(0);

    private SubmittedTask(AttemptContext attempt, Runnable work) {
        this.attempt = attempt;
        this.work = work;
        EffectsContract contract = attempt.protectedMethod().contract();
        effects = contract.watchesWrites() && !isExempt ? new Effects(contract.resolver()) : null;
    }

    /** Runs on the submitting thread, as a {@code TaskDecorator}. */
    static Runnable decorate(Runnable work) {
        Object scope = EffectScope.current();
        OutsideEffects outside = OutsideEffects.of(scope);
        if (outside == null || outside.isFinished() || scope instanceof AttemptContext && outside.hasCommitted()) {
            return work;
        }
        SubmittedTask task = new SubmittedTask(
                scope instanceof SubmittedTask outer ? outer.attempt : (AttemptContext) scope, work);
        if (!task.attempt.call().closed().isDone()) {
            task.attempt.attempt(); // keeps it readable after the call has closed
        }
        if (!task.isExempt) {
            outside.seen().taskSubmitted();
        }
        return task;
    }

    /** Returns whether this thread runs a task for which the attempt would wait. */
    static boolean isRunningFor(OutsideEffects outside) {
        return EffectScope.current() instanceof SubmittedTask task && task.submitter() == outside && !task.isExempt;
    }

    OutsideEffects submitter() {
        return attempt.results().outsideEffects();
    }

    @Override
    public void run() {
        try {
            if (Thread.currentThread() == submittingThread && EffectScope.current() == submittingScope) {
                work.run(); // the pool is full, so the work is part of the submitter's transaction
            } else {
                EffectScope.runIn(this, isExempt ? () -> EffectScope.withoutEffect(work) : this::runWatched);
            }
        } finally {
            if (!isExempt) {
                submitter().seen().taskEnded();
            }
        }
    }

    @Override
    public Object context() {
        return submitter().isFinished() || submitter().seen().isFreed() ? null : attempt;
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
    public void beforeCall(String destination) {
        submitter().beforeCall(destination);
    }

    /** A "database" method may send a notice from a task, so the call is not refused. */
    @Override
    public void beforeKeyedCall(String destination) {
        beforeCall(destination);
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
        if (!attempt.protectedMethod().steps().isEmpty()) {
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
