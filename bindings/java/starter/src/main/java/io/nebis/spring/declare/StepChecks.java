// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.arguments.DeclaredTypes;
import io.nebis.spring.value.ValueCodec;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

/** Stops the start for a step that cannot be protected. A request resumes by itself, so it would run again. */
public final class StepChecks {
    private StepChecks() { }

    public static void checkKind(Method step) {
        String kind = DeclaredMethod.stepOf(step).kind();
        if (!List.of("", "ordered", "independent", "optional", "lookup").contains(kind)) {
            throw StartupChecks.refusal(step, "its kind is '" + kind + "'; write ordered, independent, optional or "
                    + "lookup", null);
        }
    }

    public static void check(DeclaredMethod method, BeanFactory beans) {
        checkDeclaration(method);
        if (!method.isStep()) {
            return;
        }
        if (beans.containsBean(TaskManagementConfigUtils.ASYNC_ANNOTATION_PROCESSOR_BEAN_NAME)
                && Stream.of(Async.class.getName(), "jakarta.ejb.Asynchronous").anyMatch(method::hasAnnotation)) {
            throw new IllegalArgumentException("a step with @Async would run outside its request; remove @Async, and "
                    + "call the step through IdempotentContext.stepExecutor()");
        }
        CallsOnThis.check(method);
        ResolvableType value = ResolvableType.forType(ValueCodec.valueType(method.method(), method.targetClass()));
        DeclaredTypes.findEntity(value).ifPresent(entity -> {
            throw new IllegalArgumentException("the step returns the JPA entity " + entity.getSimpleName() + ". A "
                    + "retry would get a copy, whose changes are lost, and which lacks those of later steps. Return "
                    + "its id, or a record with the fields that the request needs");
        });
    }

    private static void checkDeclaration(DeclaredMethod method) {
        if (method.isStep() && method.kind() != MethodKind.SERVICE) {
            throw new IllegalArgumentException("a controller or listener cannot be a step; move the step to a service");
        }
        if (method.hasSteps() && Stream.of("io.seata", "org.apache.seata")
                .anyMatch(seata -> method.hasAnnotation(seata + ".spring.annotation.GlobalTransactional"))) {
            throw new IllegalArgumentException("it has steps, which a rollback would undo; move @GlobalTransactional "
                    + "to a step");
        }
    }
}
