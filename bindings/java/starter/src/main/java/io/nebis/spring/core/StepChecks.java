// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Behaviour;
import io.nebis.spring.Idempotent;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.util.ReflectionUtils;

/** Stops the start for a step that cannot be protected. A request resumes by itself, so it would run again. */
final class StepChecks {
    private StepChecks() { }

    static void check(ProtectedMethod method, BeanFactory beans) {
        checkDeclaration(method);
        if (!method.isStep()) {
            return;
        }
        if (beans.containsBean(TaskManagementConfigUtils.ASYNC_ANNOTATION_PROCESSOR_BEAN_NAME)
                && Stream.of(Async.class.getName(), "jakarta.ejb.Asynchronous").anyMatch(method::hasAnnotation)) {
            throw new IllegalArgumentException("a step with @Async would run outside its request; remove @Async, and "
                    + "call the step through IdempotentContext.stepExecutor()");
        }
        checkCallsOnThis(method);
    }

    private static void checkDeclaration(ProtectedMethod method) {
        if (method.step().isPresent() && method.kind() != MethodKind.SERVICE) {
            throw new IllegalArgumentException("a controller or listener cannot be a step; move the step to a service");
        }
        if (method.step().isPresent() && method.needsEffects()) {
            throw new IllegalArgumentException("a step says what it changes; set effects = \"database\" if that is "
                    + "only rows, and otherwise effects = \"external\"");
        }
        if (!method.steps().isEmpty() && Stream.of("io.seata", "org.apache.seata")
                .anyMatch(seata -> method.hasAnnotation(seata + ".spring.annotation.GlobalTransactional"))) {
            throw new IllegalArgumentException("it has steps, which a rollback would undo; move @GlobalTransactional "
                    + "to a step");
        }
    }

    /** Follows the calls on {@code this} back from the step. A caller with a record of its own protects the effect. */
    private static void checkCallsOnThis(ProtectedMethod step) {
        List<Method> all = Arrays.stream(ReflectionUtils.getUniqueDeclaredMethods(step.targetClass()))
                .filter(method -> !method.isBridge()).toList();
        Set<SelfInvocations.Call> calls = SelfInvocations.find(step.targetClass(), all);
        boolean hasRequest = all.stream().anyMatch(StepChecks::hasSteps);
        List<Method> unprotected = new ArrayList<>(List.of(step.method()));
        for (int i = 0; i < unprotected.size(); i++) {
            for (SelfInvocations.Call call : calls) {
                if (!call.callee().equals(unprotected.get(i))) {
                    continue;
                }
                Method from = call.from(); // null in an inner class
                if (from == null ? hasRequest : hasSteps(from)) {
                    throw new IllegalArgumentException(describe(call));
                }
                if (from == null) {
                    refuseOrReport(step, call);
                } else if (!AnnotatedElementUtils.hasAnnotation(from, Idempotent.class)
                        && !unprotected.contains(from)) {
                    unprotected.add(from);
                    if (!Modifier.isPrivate(from.getModifiers())) {
                        refuseOrReport(step, call);
                    }
                }
            }
        }
    }

    /** Other beans can reach this call. Whether a request does is not known. */
    private static void refuseOrReport(ProtectedMethod step, SelfInvocations.Call call) {
        if (step.has(Behaviour.ENFORCES_STEP_RULES)) {
            throw new IllegalArgumentException(describe(call));
        }
        step.step().orElseThrow().parent().operation().countUnenforced(Behaviour.ENFORCES_STEP_RULES);
    }

    private static boolean hasSteps(Method method) {
        Idempotent annotation = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
        return annotation != null && annotation.steps().length > 0;
    }

    private static String describe(SelfInvocations.Call call) {
        return call.caller() + " calls this step on 'this', so a retry would run it again; move the step to another "
                + "bean, or call it through an injected reference";
    }
}
