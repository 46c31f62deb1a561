// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.support.Causes;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Controller;
import org.springframework.util.ClassUtils;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;

/** Examines an application's exception handlers, for Spring MVC and WebFlux. */
public final class ExceptionHandlers {
    private ExceptionHandlers() { }

    /** Returns whether Spring answers the exception with a 4xx status by itself. */
    public static boolean hasClientStatus(Throwable failure) {
        return failure instanceof ErrorResponse response && response.getStatusCode().is4xxClientError();
    }

    /** Returns whether Spring or Spring Security answers the exception with a status other than 500. */
    public static boolean hasOwnStatus(Throwable failure) {
        return Causes.of(failure).anyMatch(cause -> !List.of(0, 500).contains(HttpValues.statusOf(cause))
                || cause.getClass().getName().startsWith("org.springframework.security."));
    }

    /**
     * Returns the exception by which to look for a handler. Spring also tries its causes, but a handler for a step's
     * refusal must not report an open request as failed.
     */
    public static Throwable withoutHiddenCause(Throwable thrown) {
        if (!(thrown instanceof IdempotentException own) || !OpenRequest.mayBeOpen(own.getProblem())) {
            return thrown;
        }
        return own.getCause() == null ? own : own instanceof RepeatSubmitException
                ? new RepeatSubmitException(own.getProblem(), own.getMessage(), 0, null, null)
                : new IdempotentException(own.getProblem(), own.getMessage(), 0, null, null);
    }

    /**
     * Returns the test whether a handler names an exception, and does not only catch everything. {@code controller} is
     * null if any controller may get it.
     */
    public static Predicate<Throwable> named(ListableBeanFactory beans, Class<?> controller) {
        Stream<Class<?>> controllers = controller != null ? Stream.of(controller) : typesWith(Controller.class, beans);
        List<ExceptionHandlerMethodResolver> all = Stream.concat(controllers, typesWith(ControllerAdvice.class, beans))
                .map(ExceptionHandlerMethodResolver::new).toList();
        return failure -> all.stream().anyMatch(handlers -> {
            Method handler = handlers.resolveMethodByExceptionType(failure.getClass());
            return handler != null && Stream.of(RuntimeException.class, Exception.class)
                    .noneMatch(general -> handler.equals(handlers.resolveMethodByExceptionType(general)));
        });
    }

    private static Stream<Class<?>> typesWith(Class<? extends Annotation> annotation, ListableBeanFactory beans) {
        return Stream.of(BeanFactoryUtils.beanNamesForAnnotationIncludingAncestors(beans, annotation))
                .<Class<?>>map(beans::getType).filter(Objects::nonNull).map(ClassUtils::getUserClass);
    }

    /**
     * Returns whether the failure's handler, which must exist, gets it only because it catches everything. A catch-all
     * handler that also names a Nebis exception has asked for that one.
     */
    public static boolean isOnlyCatchAll(ExceptionHandlerMethodResolver handlers, Throwable failure) {
        Method handler = handlers.resolveMethodByThrowable(failure);
        if (!handler.equals(handlers.resolveMethodByExceptionType(RuntimeException.class))) {
            return false;
        }
        return Arrays.stream(AnnotatedElementUtils.findMergedAnnotation(handler, ExceptionHandler.class).value())
                .filter(IdempotentException.class::isAssignableFrom).noneMatch(type -> type.isInstance(failure));
    }
}
