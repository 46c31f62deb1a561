// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.method.ControllerAdviceBean;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;

/**
 * Keeps the status and Retry-After of a refusal, which a catch-all exception handler would report as a fault of the
 * server. A handler that names a Nebis exception still writes the body.
 */
public final class RefusalResolver implements HandlerExceptionResolver, Ordered {
    static final String ATTRIBUTE = "io.nebis.refusal";

    private static final ClassValue<ExceptionHandlerMethodResolver> HANDLERS = new ClassValue<>() {
        @Override
        protected ExceptionHandlerMethodResolver computeValue(Class<?> type) {
            return new ExceptionHandlerMethodResolver(type);
        }
    };

    private final SingletonSupplier<List<ControllerAdviceBean>> advice;

    /** Creates the resolver. */
    public RefusalResolver(ApplicationContext context) {
        advice = SingletonSupplier.of(() -> ControllerAdviceBean.findAnnotatedBeans(context));
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response, Object handler,
                                         Exception exception) {
        if (!(request.getAttribute(ATTRIBUTE) instanceof IdempotentException refusal)) {
            return null;
        }
        boolean handled = handler instanceof HandlerMethod method
                && hasOwnHandler(method.getBeanType(), UnfinishedRequest.forHandlers(exception));
        if (!UnfinishedRequest.decidesStatus(refusal, exception, handled)) {
            return null;
        }
        if (!handled || UnfinishedRequest.overridesHandlers(refusal)) {
            UnfinishedRequest.logHiddenFailure(refusal);
            return new ProblemResolver().resolveException(request, response, handler, refusal);
        }
        Response problem = refusal.getHttpResponse();
        response.setStatus(problem.status());
        if (problem.header("Retry-After") != null) {
            response.setHeader("Retry-After", problem.header("Retry-After"));
        }
        return null;
    }

    /** As in Spring MVC, the first class with any matching handler decides. */
    private boolean hasOwnHandler(Class<?> controller, Throwable exception) {
        Stream<Class<?>> advised = advice.obtain().stream().filter(bean -> bean.isApplicableToBeanType(controller))
                .map(ControllerAdviceBean::getBeanType);
        return Stream.concat(Stream.of(controller), advised).map(HANDLERS::get)
                .filter(handlers -> handlers.resolveMethodByThrowable(exception) != null).findFirst()
                .map(handlers -> !ExceptionHandlers.isOnlyCatchAll(handlers, exception)).orElse(false);
    }
}
