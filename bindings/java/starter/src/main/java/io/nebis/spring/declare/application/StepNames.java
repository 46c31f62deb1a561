// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.application;

import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ReflectionUtils;

/** Checks that each name in {@code steps} and {@code undoes} has a method. One without it runs in every retry. */
public final class StepNames {
    private final ConfigurableListableBeanFactory beans;
    private final Set<String> registered;
    private Set<String> declared;

    private StepNames(List<IdempotentMethod> methods, ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        registered = namesOf(methods.stream().map(IdempotentMethod::method));
    }

    public static void check(List<IdempotentMethod> methods, ConfigurableListableBeanFactory beans) {
        StepNames names = new StepNames(methods, beans);
        for (IdempotentMethod method : methods) {
            method.steps().forEach(name -> names.checkListed(method, name));
            if (method.isStep()) {
                Arrays.stream(DeclaredMethod.stepOf(method.method()).undoes()).map(beans::resolveEmbeddedValue)
                        .forEach(name -> names.checkUndone(method, name));
            }
        }
    }

    private void checkListed(IdempotentMethod request, String name) {
        if (!hasMethod(name)) {
            throw StartupChecks.refusal(request.method(), "it lists the step '" + name + "', but no bean has a method "
                    + "with @IdempotentStep(\"" + name + "\"); annotate that method, or remove the name", null);
        }
    }

    private void checkUndone(IdempotentMethod step, String name) {
        if (!hasMethod(name)) {
            throw StartupChecks.refusal(step.method(), "it undoes '" + name + "', but there is no such step; use the "
                    + "name in that step's @IdempotentStep", null);
        }
    }

    /** The steps of an interface, as in an HTTP client or a repository, are registered only at their first call. */
    private boolean hasMethod(String name) {
        if (registered.contains(name)) {
            return true;
        }
        if (declared == null) {
            declared = namesOf(Arrays.stream(BeanFactoryUtils.beanNamesIncludingAncestors(beans))
                    .map(bean -> beans.getType(bean, false)).filter(Objects::nonNull).distinct()
                    .flatMap(StepNames::methodsOf));
        }
        return declared.contains(name);
    }

    private Set<String> namesOf(Stream<Method> methods) {
        return methods.map(DeclaredMethod::stepOf).filter(Objects::nonNull)
                .map(step -> beans.resolveEmbeddedValue(step.value())).collect(Collectors.toSet());
    }

    private static Stream<Method> methodsOf(Class<?> type) {
        try {
            return Arrays.stream(ReflectionUtils.getAllDeclaredMethods(type));
        } catch (IllegalStateException needsAMissingClass) {
            return Stream.empty();
        }
    }
}
