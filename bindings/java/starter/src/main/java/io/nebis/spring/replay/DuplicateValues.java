// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.replay;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentResponseProducer;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.web.HttpValues;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Makes what a refused duplicate returns under "duplicate-handler: return". */
public final class DuplicateValues {
    private static final List<String> FACTORIES = List.of("failed", "fail", "failure", "error");
    private static final String RESPONSE_STATUS = "org.springframework.web.bind.annotation.ResponseStatus";

    private final Class<?> type;
    private final MethodKind kind;
    private final IdempotentResponseProducer producer;
    private final Method factory;

    public DuplicateValues(Class<?> type, MethodKind kind, IdempotentResponseProducer producer) {
        this.type = type;
        this.kind = kind;
        this.producer = producer;
        factory = findFactory(type);
    }

    /** Returns a value that tells the caller about the refusal, if the application has one. */
    Optional<Object> failureValue(IdempotentInvocation invocation, RepeatSubmitException duplicate) {
        Object produced = producer == null ? null : producer.produce(invocation, duplicate);
        if (produced != null && ClassUtils.isAssignableValue(type, produced)) {
            return Optional.of(produced);
        }
        return Optional.ofNullable(factory)
                .map(fail -> ReflectionUtils.invokeMethod(fail, null, duplicate.getMessage()));
    }

    public Object produce(Invocation invocation, RepeatSubmitException duplicate) {
        Optional<Object> failure = failureValue(invocation, duplicate);
        if (failure.isPresent()) {
            return failure.get();
        }
        Response problem = duplicate.getHttpResponse();
        if (HttpValues.isEntity(type)) {
            return HttpValues.join(problem.status(), problem.headers().stream()
                    .filter(header -> !"Content-Type".equals(header.name())).toList(), null);
        }
        if (kind == MethodKind.CONTROLLER ? hasFixedStatus(invocation.method())
                : "outcome-unknown".equals(duplicate.getProblem())) {
            throw duplicate; // the caller would take an empty value for a success
        }
        if (kind == MethodKind.CONTROLLER) {
            // An empty value with the status 200 would look like a success.
            invocation.request().setStatus(problem.status());
            Optional.ofNullable(problem.header("Retry-After"))
                    .ifPresent(seconds -> invocation.request().setHeader("Retry-After", seconds));
        }
        return ReturnTypes.empty(type);
    }

    /** Spring MVC applies {@code @ResponseStatus} after the method has returned, whatever status was set before. */
    private static boolean hasFixedStatus(Method method) {
        return Stream.of(method, method.getDeclaringClass()).anyMatch(element -> MergedAnnotations
                .from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).isPresent(RESPONSE_STATUS));
    }

    /** Finds a method such as {@code R.failed(String)}. */
    private static Method findFactory(Class<?> type) {
        for (String name : FACTORIES) {
            Method method = ClassUtils.getMethodIfAvailable(type, name, String.class);
            if (method != null && Modifier.isStatic(method.getModifiers())
                    && type.isAssignableFrom(method.getReturnType())) {
                ReflectionUtils.makeAccessible(method);
                return method;
            }
        }
        return null;
    }
}
