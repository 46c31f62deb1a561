// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.IdempotentStep;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.web.HttpValues;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;

/** What the declarations of protected methods say. */
final class Methods {
    private Methods() { }

    static String nameOf(IdempotentMethod method) {
        return method.method().getName() + "()";
    }

    static boolean hasSteps(IdempotentMethod method) {
        return method.hasSteps();
    }

    /** The method may be null. */
    static boolean isStepOfKind(IdempotentMethod method, String kind) {
        return method != null && method.isStep() && kind.equals(
                AnnotatedElementUtils.findMergedAnnotation(method.method(), IdempotentStep.class).kind());
    }

    static boolean isAsynchronous(Method method) {
        return SuspendFunctions.isSuspend(method) || Supertypes.include(method.getReturnType(),
                Set.of("org.reactivestreams.Publisher", CompletionStage.class.getName(), Future.class.getName()));
    }

    /** Returns whether the value's status, or the failure expression, makes it a failure. */
    static boolean isFailure(IdempotentMethod method, Object value) {
        String expression = method.requestedSetting("failure-expression");
        StandardEvaluationContext context = new StandardEvaluationContext();
        context.setVariable("result", HttpValues.bodyOf(value));
        try {
            return HttpValues.statusOfValue(value) >= 400 || expression != null
                    && Boolean.TRUE.equals(new SpelExpressionParser().parseRaw(expression).getValue(context));
        } catch (RuntimeException noneOrForAnotherType) {
            return false;
        }
    }
}
