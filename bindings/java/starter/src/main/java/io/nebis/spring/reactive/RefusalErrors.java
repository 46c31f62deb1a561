// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Causes;
import io.nebis.spring.web.ExceptionHandlers;
import io.nebis.spring.web.OpenRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.method.ControllerAdviceBean;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;

/** Keeps a catch-all exception handler from reporting a refusal as a fault of the server. */
final class RefusalErrors {
    /** The problem document to send or, if that is null, the failure for the application's handlers. */
    record Interception(Response problem, Throwable failure) { }

    private final SingletonSupplier<List<ControllerAdviceBean>> advice;
    private final Map<Class<?>, ExceptionHandlerMethodResolver> handlers = new ConcurrentHashMap<>();

    RefusalErrors(ApplicationContext context) {
        advice = SingletonSupplier.of(() -> ControllerAdviceBean.findAnnotatedBeans(context));
    }

    /** A handler that names a Nebis exception finds the status and Retry-After already set. */
    Interception intercept(WebFluxRequest request, Class<?> controller, Throwable failure) {
        IdempotentException refusal = request.protectedRefusal();
        OpenRequest open = OpenRequest.of(request);
        ServerHttpResponse response = request.exchange().getResponse();
        Throwable forHandlers = failure;
        if (refusal == null || Causes.of(failure).noneMatch(refusal::equals)) {
            if (open == null || !open.isCauseOf(failure) || !(failure instanceof IdempotentException)
                    && (hasOwnHandler(controller, failure) || ExceptionHandlers.hasOwnStatus(failure))) {
                return new Interception(null, failure);
            }
            refusal = open.takeOver();
            forHandlers = refusal;
        }
        if (response.isCommitted()) {
            return new Interception(null, failure);
        }
        Optional.ofNullable(open).ifPresent(OpenRequest::keepBody);
        Response problem = refusal.getHttpResponse();
        if (!hasOwnHandler(controller, ExceptionHandlers.withoutHiddenCause(forHandlers))) {
            return new Interception(problem, failure);
        }
        response.setStatusCode(HttpStatusCode.valueOf(problem.status()));
        Optional.ofNullable(problem.header("Retry-After")).ifPresent(time -> request.setHeader("Retry-After", time));
        return new Interception(null, forHandlers);
    }

    private boolean hasOwnHandler(Class<?> controller, Throwable failure) {
        Stream<Class<?>> advised = advice.obtain().stream().filter(bean -> bean.isApplicableToBeanType(controller))
                .map(ControllerAdviceBean::getBeanType);
        return Stream.concat(Stream.of(controller), advised)
                .map(type -> handlers.computeIfAbsent(type, ExceptionHandlerMethodResolver::new))
                .filter(found -> found.resolveMethodByThrowable(failure) != null).findFirst()
                .map(found -> !ExceptionHandlers.isOnlyCatchAll(found, failure)).orElse(false);
    }
}
