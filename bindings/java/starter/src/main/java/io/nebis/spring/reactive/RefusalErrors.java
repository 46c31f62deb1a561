// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.web.ExceptionHandlers;
import io.nebis.spring.web.UnfinishedRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpStatusCode;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.method.ControllerAdviceBean;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;

/** Keeps a catch-all exception handler from reporting a refusal as a fault of the server. */
final class RefusalErrors {
    private final SingletonSupplier<List<ControllerAdviceBean>> advice;
    private final Map<Class<?>, ExceptionHandlerMethodResolver> handlers = new ConcurrentHashMap<>();

    RefusalErrors(ApplicationContext context) {
        advice = SingletonSupplier.of(() -> ControllerAdviceBean.findAnnotatedBeans(context));
    }

    /**
     * Returns the problem document to send, or null if the application's handlers take the failure. A handler that
     * names a Nebis exception finds the status and Retry-After already set.
     */
    Response intercept(WebFluxRequest request, Class<?> controller, Throwable failure) {
        IdempotentException refusal = request.protectedRefusal();
        if (refusal == null || request.exchange().getResponse().isCommitted()) {
            return null;
        }
        boolean handled = hasOwnHandler(controller, UnfinishedRequest.forHandlers(failure));
        if (!UnfinishedRequest.decidesStatus(refusal, failure, handled)) {
            return null;
        }
        Response problem = refusal.getHttpResponse();
        if (!handled || UnfinishedRequest.overridesHandlers(refusal)) {
            UnfinishedRequest.logHiddenFailure(refusal);
            return problem;
        }
        request.exchange().getResponse().setStatusCode(HttpStatusCode.valueOf(problem.status()));
        Optional.ofNullable(problem.header("Retry-After")).ifPresent(time -> request.setHeader("Retry-After", time));
        return null;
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
