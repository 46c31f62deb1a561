// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.spring.IdempotentStep;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.StepFault;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.json.FieldJson;
import java.util.concurrent.atomic.AtomicReference;

/** What makes a protected method a step of one request. */
public final class Step {
    private final IdempotentStep annotation;
    private final StepArguments arguments;
    private final AtomicReference<StepFault> nextFault = new AtomicReference<>();

    /** No exception list of the application names it. */
    static final class Interruption extends RuntimeException {
        private static final long serialVersionUID = 1;

        Interruption(String message) {
            super(message);
        }
    }

    public Step(DeclaredMethod method, FieldJson json) {
        annotation = DeclaredMethod.stepOf(method.method());
        arguments = new StepArguments(method, annotation, json);
    }

    StepArguments arguments() {
        return arguments;
    }

    private boolean isLookup() {
        return "lookup".equals(annotation.kind());
    }

    boolean isOptional() {
        return "optional".equals(annotation.kind());
    }

    boolean isIndependent() {
        return "independent".equals(annotation.kind());
    }

    public void failNext(StepFault fault) {
        nextFault.set(fault);
    }

    /** Throws if a test has asked for this fault. */
    void reach(StepFault point, IdempotentMethod method) {
        if (nextFault.get() != point || !nextFault.compareAndSet(point, null)) {
            return;
        }
        String message = "a test has interrupted the request " + point + " the step " + method.name();
        boolean leavesEffect = point == StepFault.IN && !"atomic".equals(method.mode()) && !isLookup();
        throw leavesEffect ? new OutcomeUnknownException(message) : new Interruption(message);
    }
}
