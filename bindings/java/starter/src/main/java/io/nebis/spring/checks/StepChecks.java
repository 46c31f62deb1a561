// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.checks;

import io.nebis.spring.method.IdempotentMethod;
import io.nebis.spring.method.MethodKind;
import io.nebis.spring.method.ValueCodec;
import java.util.Arrays;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

/** Stops the start for a step that cannot be protected. A request resumes by itself, so it would run again. */
public final class StepChecks {
    private static final int MAX_TYPE_DEPTH = 4;

    private StepChecks() { }

    public static void check(IdempotentMethod method, BeanFactory beans) {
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
        if (holdsEntity(ResolvableType.forType(ValueCodec.valueType(method.method(), method.targetClass())), 0)) {
            LogFactory.getLog(StepChecks.class).warn("The step '" + method.name() + "' returns a JPA entity. A retry "
                    + "gets a copy, which does not show what later steps have changed, and so may take another branch. "
                    + "Return its id or a plain value.");
        }
    }

    private static boolean holdsEntity(ResolvableType type, int depth) {
        if (MergedAnnotations.from(type.toClass()).isPresent("jakarta.persistence.Entity")) {
            return true;
        }
        Stream<ResolvableType> parts = type.isArray() ? Stream.of(type.getComponentType())
                : Arrays.stream(type.getGenerics());
        if (type.toClass().isRecord()) {
            parts = Arrays.stream(type.toClass().getRecordComponents())
                    .map(part -> ResolvableType.forType(part.getGenericType(), type));
        }
        return depth < MAX_TYPE_DEPTH && parts.anyMatch(part -> holdsEntity(part, depth + 1));
    }

    private static void checkDeclaration(IdempotentMethod method) {
        if (method.isStep() && method.kind() != MethodKind.SERVICE) {
            throw new IllegalArgumentException("a controller or listener cannot be a step; move the step to a service");
        }
        if (method.annotation().steps().length > 0 && Stream.of("io.seata", "org.apache.seata")
                .anyMatch(seata -> method.hasAnnotation(seata + ".spring.annotation.GlobalTransactional"))) {
            throw new IllegalArgumentException("it has steps, which a rollback would undo; move @GlobalTransactional "
                    + "to a step");
        }
    }
}
