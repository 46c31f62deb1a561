// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.spring.IdempotentException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;

/** Examines an application's exception handlers, for Spring MVC and WebFlux. */
public final class ExceptionHandlers {
    private ExceptionHandlers() { }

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
