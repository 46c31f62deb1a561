// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentStep;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.StepFault;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** What makes a protected method a step of one request. */
final class Step {
    private final ProtectedMethod parent;
    private final IdempotentStep annotation;
    private final AtomicReference<StepFault> nextFault = new AtomicReference<>();

    /** No exception list of the application names it. */
    private static final class Interruption extends RuntimeException {
        private static final long serialVersionUID = 1;

        Interruption(String message) {
            super(message);
        }
    }

    Step(ProtectedMethod parent, Method method) {
        this.parent = parent;
        annotation = annotationOf(method);
    }

    /** Returns null if the method is not a step. */
    static IdempotentStep annotationOf(Method method) {
        return AnnotatedElementUtils.findMergedAnnotation(method, IdempotentStep.class);
    }

    ProtectedMethod parent() {
        return parent;
    }

    String itemExpression() {
        return annotation.item();
    }

    void failNext(StepFault fault) {
        nextFault.set(fault);
    }

    /** Throws if a test has asked for this fault. */
    void reach(StepFault point, ProtectedMethod method) {
        if (nextFault.get() != point || !nextFault.compareAndSet(point, null)) {
            return;
        }
        String message = "a test has interrupted the request " + point + " the step " + method.name();
        throw point == StepFault.IN && !"atomic".equals(method.mode()) ? new OutcomeUnknownException(message)
                : new Interruption(message);
    }
}
