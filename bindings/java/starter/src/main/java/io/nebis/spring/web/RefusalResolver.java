// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Causes;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.method.ControllerAdviceBean;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.util.WebUtils;

/**
 * Keeps the status and Retry-After of a refusal, which a catch-all exception handler would report as a fault of the
 * server. A handler that names a Nebis exception still writes the body. The same goes for a method's own exception that
 * has left its request open, unless a handler that names it answers with no refusal.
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
    private final SingletonSupplier<List<HandlerExceptionResolver>> others;

    /** Creates the resolver. */
    public RefusalResolver(ApplicationContext context) {
        advice = SingletonSupplier.of(() -> ControllerAdviceBean.findAnnotatedBeans(context));
        others = SingletonSupplier.of(() -> context.getBeanProvider(HandlerExceptionResolver.class).orderedStream()
                .filter(resolver -> !(resolver instanceof RefusalResolver)).toList());
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response, Object handler,
                                         Exception exception) {
        OpenRequest open = ServletInboundRequest.openRequest(request);
        if (request.getAttribute(ATTRIBUTE) instanceof IdempotentException refusal
                && Causes.of(exception).anyMatch(refusal::equals)) {
            if (!hasOwnHandler(handler, ExceptionHandlers.withoutHiddenCause(exception))) {
                return new ProblemResolver().resolveException(request, response, handler, refusal);
            }
            Optional.ofNullable(open).ifPresent(OpenRequest::keepBody);
            setStatus(response, refusal.getHttpResponse());
            return null;
        }
        GuardedResponse guarded = WebUtils.getNativeResponse(response, GuardedResponse.class);
        if (open == null || !open.isCauseOf(exception) || response.isCommitted()) {
            return null;
        }
        if (guarded != null && !(exception instanceof IdempotentException)
                && (hasOwnHandler(handler, exception) || ExceptionHandlers.hasOwnStatus(exception))) {
            ModelAndView own = callHandlers(request, response, handler, exception);
            if (own == null || !open.withholds(own.getStatus() == null ? response.getStatus()
                    : own.getStatus().value())) {
                return own;
            }
            guarded.discard();
        }
        return answerForNebis(request, response, handler, open);
    }

    private ModelAndView answerForNebis(HttpServletRequest request, HttpServletResponse response, Object handler,
            OpenRequest open) {
        open.takeOver();
        setStatus(response, open.problem());
        ModelAndView written =
                hasOwnHandler(handler, open.answer()) ? callHandlers(request, response, handler, open.answer()) : null;
        return written != null ? written
                : new ProblemResolver().resolveException(request, response, handler, open.answer());
    }

    private ModelAndView callHandlers(HttpServletRequest request, HttpServletResponse response, Object handler,
            Exception exception) {
        return others.obtain().stream().map(one -> one.resolveException(request, response, handler, exception))
                .filter(Objects::nonNull).findFirst().orElse(null);
    }

    private static void setStatus(HttpServletResponse response, Response problem) {
        response.setStatus(problem.status());
        if (problem.header("Retry-After") != null) {
            response.setHeader("Retry-After", problem.header("Retry-After"));
        }
    }

    /** As in Spring MVC, the first class with any matching handler decides. */
    private boolean hasOwnHandler(Object handler, Throwable exception) {
        if (!(handler instanceof HandlerMethod method)) {
            return false;
        }
        Class<?> controller = method.getBeanType();
        Stream<Class<?>> advised = advice.obtain().stream().filter(bean -> bean.isApplicableToBeanType(controller))
                .map(ControllerAdviceBean::getBeanType);
        return Stream.concat(Stream.of(controller), advised).map(HANDLERS::get)
                .filter(handlers -> handlers.resolveMethodByThrowable(exception) != null).findFirst()
                .map(handlers -> !ExceptionHandlers.isOnlyCatchAll(handlers, exception)).orElse(false);
    }
}
