// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.engine.Answer;
import io.nebis.engine.Result;
import io.nebis.engine.StepReport;
import io.nebis.jni.Certainty;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.StepFault;
import io.nebis.spring.arguments.ArgumentChanges;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.value.ExceptionCodec;
import java.lang.reflect.Field;

/** One call of a step. It tells the request when its method gets something other than what the engine has recorded. */
public final class StepCall {
    private final IdempotentMethod method;
    private final Step step;
    private final StepRequest caller;
    private final ArgumentChanges changes;
    /** What the step's attempt has handed to the engine; null if that is not known. */
    private volatile Result recorded;
    private volatile int id;
    private volatile boolean awaitsSecondRun;
    /** The result for the request's method is the one that the engine has, or will get. */
    private volatile boolean matchesRecord;

    public StepCall(IdempotentMethod method, Step step, StepRequest caller, Object[] arguments) {
        this.step = step;
        this.method = method;
        this.caller = caller;
        changes = step.arguments().watch(arguments);
    }

    public StepRequest caller() {
        return caller;
    }

    public ArgumentChanges changes() {
        return changes;
    }

    public StepArguments arguments() {
        return step.arguments();
    }

    public boolean isIndependent() {
        return step.isIndependent();
    }

    /** Throws if a test has asked for a fault after the step's effect. */
    public void hasWorked() {
        step.reach(StepFault.IN, method);
    }

    public void starting() {
        step.reach(StepFault.BEFORE, method);
        caller.beforeStep();
    }

    /**
     * Retry advice calls the method again after a run that was refused or may have had its effect. It gets that run's
     * exception, which is null after a value, unless the step may be repeated.
     */
    @SuppressWarnings("unchecked")
    public <T extends Throwable> void checkRepeat(Throwable earlier) throws T {
        if ("retry".equals(method.operation().setting("on-unknown"))) {
            return;
        }
        String problem = "advice has called the step '" + method.name() + "' again after a possible effect";
        throw (T) (earlier != null ? earlier : new OutcomeUnknownException(problem));
    }

    /** Call it in the step's transaction, after its method. Throws if that has changed an entity in vain. */
    public void checkEntities() {
        Field unsaved = caller.calledSteps().hasReplayed()
                ? DetachedEntities.findUnsavedChange(changes).orElse(null) : null;
        if (unsaved == null) {
            return;
        }
        String problem = "the step '" + method.name() + "' has set " + unsaved.getDeclaringClass().getSimpleName() + "."
                + unsaved.getName() + " without saving it. The entity of a replayed step is detached; pass its id, "
                + "and load it in this step";
        interrupt();
        throw new IdempotentException("misconfigured", problem, 0, null, null);
    }

    /** Returns the result to record. A success says so if a rollback of its request would take its rows along. */
    public Result recording(Result result) {
        recorded = result;
        boolean hasSucceeded = result.certainty() == Certainty.DONE && !ExceptionCodec.isException(result.response())
                && result.response().status() < 400 && result.response().header(Result.RETURNED_FAILURE.name()) == null;
        boolean canSaySo = method.stored().storesValues() || !method.values().isVoid();
        boolean hasWritten = hasSucceeded && caller.calledSteps().transaction().beforeRecord(canSaySo);
        return hasWritten ? StepArguments.withRows(result) : result;
    }

    /** Returns whether the step runs when it is called again, because its replay cannot be used. */
    boolean allowSecondRun() {
        awaitsSecondRun = caller.call().allowSecondRun(id);
        return awaitsSecondRun;
    }

    /** Returns true once after {@link #allowSecondRun} did. */
    public boolean beginSecondRun() {
        boolean begins = awaitsSecondRun;
        awaitsSecondRun = false;
        matchesRecord &= !begins;
        return begins;
    }

    /** The step has run, and the request gets its value or, if {@code failure} is not null, its exception. */
    public void ran(Answer answer, Throwable failure) {
        id = answer.stepId();
        matchesRecord = recorded == null || replaysAs(recorded, failure);
        if (failure != null) {
            caller.calledSteps().failed(failure, id, answer.rejected());
        }
    }

    /** The step ends with its future, or with its caller's transaction. Until then, the engine sees it running. */
    public void endsLater() {
        matchesRecord = true;
    }

    /** The request gets the engine's answer. */
    public void answered(Answer answer) {
        id = answer.stepId();
        matchesRecord = true;
    }

    public void returned() {
        step.reach(StepFault.AFTER, method);
        if (!matchesRecord) {
            interrupt();
        }
    }

    public void threw(Throwable failure) {
        if (!caller.calledSteps().threw(failure)) {
            caller.calledSteps().failed(failure, id, false);
        }
        if (!matchesRecord || failure instanceof Step.Interruption || failure instanceof Error) {
            interrupt();
        }
    }

    public void interrupt() {
        if (!step.isOptional()) {
            report(StepReport.INTERRUPTED);
        }
    }

    void report(StepReport report) {
        caller.call().reportStep(id, report);
    }

    private static boolean replaysAs(Result result, Throwable failure) {
        if (CarriedValue.isIn(result.response())) {
            return failure == null;
        }
        if (ExceptionCodec.isException(result.response())) {
            return failure != null;
        }
        return failure == null && result.certainty() == Certainty.DONE;
    }
}
