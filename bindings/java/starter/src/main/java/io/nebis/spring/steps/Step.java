// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.spring.IdempotentStep;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.StepFault;
import io.nebis.spring.checks.StartupChecks;
import io.nebis.spring.method.IdempotentMethod;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** What makes a protected method a step of one request. */
public final class Step {
    private final IdempotentStep annotation;
    private final AtomicReference<StepFault> nextFault = new AtomicReference<>();

    /** No exception list of the application names it. */
    static final class Interruption extends RuntimeException {
        private static final long serialVersionUID = 1;

        Interruption(String message) {
            super(message);
        }
    }

    public Step(Method method) {
        annotation = annotationOf(method);
        if (!List.of("", "ordered", "independent", "optional", "lookup").contains(annotation.kind())) {
            throw StartupChecks.refusal(method, "its kind is '" + annotation.kind() + "'; write ordered, independent, "
                    + "optional or lookup", null);
        }
    }

    /** Returns null if the method is not a step. */
    public static IdempotentStep annotationOf(Method method) {
        return AnnotatedElementUtils.findMergedAnnotation(method, IdempotentStep.class);
    }

    /** The name of a step's operation begins with that of its request. */
    String name(IdempotentMethod method) {
        return method.name().substring(method.name().lastIndexOf('.') + 1);
    }

    public String itemExpression() {
        return annotation.item();
    }

    public String kind() {
        return annotation.kind();
    }

    public boolean isLookup() {
        return "lookup".equals(kind());
    }

    boolean isOptional() {
        return "optional".equals(kind());
    }

    public boolean isIndependent() {
        return "independent".equals(kind());
    }

    public void failNext(StepFault fault) {
        nextFault.set(fault);
    }

    /** Throws if a test has asked for this fault. */
    public void reach(StepFault point, IdempotentMethod method) {
        if (nextFault.get() != point || !nextFault.compareAndSet(point, null)) {
            return;
        }
        String message = "a test has interrupted the request " + point + " the step " + method.name();
        boolean leavesEffect = point == StepFault.IN && !"atomic".equals(method.mode()) && !isLookup();
        throw leavesEffect ? new OutcomeUnknownException(message) : new Interruption(message);
    }
}
