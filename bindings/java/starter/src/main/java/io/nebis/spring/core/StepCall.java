// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Answer;
import io.nebis.jni.Behaviour;
import io.nebis.jni.Certainty;
import io.nebis.jni.Result;
import io.nebis.jni.StepReport;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.StepFault;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.json.ArgumentChanges;
import java.lang.reflect.Field;

/** One call of a step. It tells the request when its method gets something other than what the engine has recorded. */
final class StepCall {
    private final ProtectedMethod method;
    private final StepCaller caller;
    private final ArgumentChanges changes;
    /** What the step's attempt has handed to the engine; null if that is not known. */
    private volatile Result recorded;
    private volatile int id;
    /** The result for the request's method is the one that the engine has, or will get. */
    private volatile boolean matchesRecord;

    StepCall(ProtectedMethod method, StepCaller caller, Object[] arguments) {
        this.method = method;
        this.caller = caller;
        changes = method.requests().stepArguments().watch(arguments);
    }

    StepCaller caller() {
        return caller;
    }

    ArgumentChanges changes() {
        return changes;
    }

    void starting() {
        method.reach(StepFault.BEFORE);
        caller.beforeStep();
    }

    /**
     * Retry advice calls the method again after a run that was refused or may have had its effect. It gets that run's
     * exception, which is null after a value, unless the step may be repeated.
     */
    @SuppressWarnings("unchecked")
    <T extends Throwable> void checkRepeat(Throwable earlier) throws T {
        if ("retry".equals(method.operation().setting("on-unknown"))) {
            return;
        }
        String problem = "advice has called the step '" + method.name() + "' again after a possible effect";
        if (method.has(Behaviour.ENFORCES_STEP_RULES)) {
            throw (T) (earlier != null ? earlier : new OutcomeUnknownException(problem));
        }
        method.operation().reportUnenforced(Behaviour.ENFORCES_STEP_RULES, problem);
    }

    /** Call it in the step's transaction, after its method. Throws if that has changed an entity in vain. */
    void checkEntities() {
        Field unsaved = caller.calledSteps().hasReplayed()
                ? DetachedEntities.findUnsavedChange(changes).orElse(null) : null;
        if (unsaved == null) {
            return;
        }
        String problem = "the step '" + method.name() + "' has set " + unsaved.getDeclaringClass().getSimpleName() + "."
                + unsaved.getName() + " without saving it. The entity of a replayed step is detached; pass its id, "
                + "and load it in this step";
        if (method.has(Behaviour.ENFORCES_STEP_RULES)) {
            interrupt();
            throw new IdempotentException("misconfigured", problem, 0, null, null);
        }
        method.operation().reportUnenforced(Behaviour.ENFORCES_STEP_RULES, problem);
    }

    void recording(Result result) {
        recorded = result;
    }

    /** The step has run, and the request gets its value or, if {@code failure} is not null, its exception. */
    void ran(Answer answer, Throwable failure, Writes writes) {
        id = answer.stepId();
        matchesRecord = recorded == null || replaysAs(recorded, failure);
        if (failure != null) {
            caller.calledSteps().failed(failure, id, answer.rejected());
        } else if (writes == Writes.NONE && method.effects() == DeclaredEffects.DATABASE
                && !method.has(Behaviour.HOLDS_EFFECTS_OUTSIDE_TRANSACTION)) {
            report(StepReport.WROTE_NOTHING);
        }
    }

    /** The step ends with its future, or with its caller's transaction. Until then, the engine sees it running. */
    void endsLater() {
        matchesRecord = true;
    }

    /** The request gets the engine's answer. */
    void answered(Answer answer) {
        id = answer.stepId();
        matchesRecord = true;
    }

    void returned() {
        method.reach(StepFault.AFTER);
        if (!matchesRecord) {
            interrupt();
        }
    }

    void threw(Throwable failure) {
        if (!caller.calledSteps().threw(failure)) {
            caller.calledSteps().failed(failure, id, false);
        }
        if (!matchesRecord || failure instanceof Step.Interruption || failure instanceof Error) {
            interrupt();
        }
    }

    void interrupt() {
        if (!method.step().orElseThrow().isOptional()) {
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
