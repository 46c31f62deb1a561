// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import java.lang.annotation.Annotation;
import java.util.Arrays;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.SynthesizingMethodParameter;
import org.springframework.validation.BindingResult;
import org.springframework.validation.annotation.ValidationAnnotationUtils;
import org.springframework.validation.method.MethodValidationResult;
import org.springframework.web.method.HandlerMethod;

/**
 * Makes variants of a controller's method. A first call can make its own retry invalid, as when a name must be unused.
 * So a request that a validator refuses is read again without validators, only to look for its record.
 */
public final class Handlers {
    private Handlers() { }

    /** Returns whether an exception reports invalid arguments. */
    public static boolean isValidationFailure(Throwable failure) {
        return failure instanceof BindingResult || failure instanceof MethodValidationResult;
    }

    /** Returns whether the framework validates an argument before it calls the method. */
    public static boolean validates(HandlerMethod method) {
        return method.shouldValidateArguments() || Arrays.stream(method.getMethodParameters())
                .flatMap(parameter -> Arrays.stream(parameter.getParameterAnnotations()))
                .anyMatch(Handlers::asksForValidation);
    }

    /** Returns the method with advice around all of its bean's own. */
    public static HandlerMethod around(HandlerMethod method, MethodInterceptor... advice) {
        return proxied(method, advice).createWithValidateFlags();
    }

    /** Like {@link #around}, but no validator sees the arguments. The advice must keep the method from running. */
    public static HandlerMethod unvalidated(HandlerMethod method, MethodInterceptor... advice) {
        HandlerMethod copy = proxied(method, advice);
        MethodParameter[] parameters = copy.getMethodParameters();
        Arrays.setAll(parameters, i -> new Unvalidated((SynthesizingMethodParameter) parameters[i]));
        return copy;
    }

    private static HandlerMethod proxied(HandlerMethod method, MethodInterceptor... advice) {
        ProxyFactory factory = new ProxyFactory();
        factory.setTarget(method.getBean());
        factory.setProxyTargetClass(true);
        Arrays.stream(advice).forEach(factory::addAdvice);
        return new HandlerMethod(factory.getProxy(method.getBeanType().getClassLoader()), method.getMethod());
    }

    private static boolean asksForValidation(Annotation annotation) {
        return ValidationAnnotationUtils.determineValidationHints(annotation) != null;
    }

    private static final class Unvalidated extends SynthesizingMethodParameter {
        private final SynthesizingMethodParameter original;

        Unvalidated(SynthesizingMethodParameter original) {
            super(original);
            this.original = original;
        }

        @Override
        public Annotation[] getParameterAnnotations() {
            return Arrays.stream(original.getParameterAnnotations()).filter(one -> !asksForValidation(one))
                    .toArray(Annotation[]::new);
        }

        @Override
        public Class<?> getContainingClass() {
            return original.getContainingClass();
        }

        @Override
        public <A extends Annotation> A getMethodAnnotation(Class<A> type) {
            return original.getMethodAnnotation(type);
        }

        @Override
        public <A extends Annotation> boolean hasMethodAnnotation(Class<A> type) {
            return original.hasMethodAnnotation(type);
        }

        @Override
        public Unvalidated clone() {
            return new Unvalidated(original.clone());
        }
    }
}
