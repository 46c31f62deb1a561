// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.spring.Idempotent;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.function.Function;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.method.ControllerAdviceBean;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerAdapter;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.mvc.method.annotation.RequestBodyAdvice;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;
import org.springframework.web.util.DisconnectedClientHelper;

/**
 * Calls protected controller methods through Spring's own adapter, with a request that can be hashed and a response
 * that can be stored. Unlike a filter, it leaves all other requests alone, and runs after every filter and interceptor.
 */
public final class ControllerAdapter implements HandlerAdapter, Ordered {
    private static final Log LOG = LogFactory.getLog(ControllerAdapter.class);

    private final SingletonSupplier<List<HandlerAdapter>> others;
    private final SingletonSupplier<ServletExchange.ApplicationAdvice> advice;
    private final Function<HandlerMethod, ProtectedHandler> methods;

    /** {@code methods} returns null if Nebis is disabled. */
    public ControllerAdapter(ApplicationContext context, Function<HandlerMethod, ProtectedHandler> methods) {
        others = SingletonSupplier.of(() -> context.getBeanProvider(HandlerAdapter.class).orderedStream()
                .filter(adapter -> !(adapter instanceof ControllerAdapter)).toList());
        advice = SingletonSupplier.of(() -> new ServletExchange.ApplicationAdvice(
                hasAdvice(context, RequestBodyAdvice.class), hasAdvice(context, ResponseBodyAdvice.class)));
        this.methods = methods;
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supports(Object handler) {
        return handler instanceof HandlerMethod method && AopUtils.isAopProxy(method.getBean())
                && method.hasMethodAnnotation(Idempotent.class) && methods.apply(method) != null;
    }

    @Override
    public ModelAndView handle(HttpServletRequest original, HttpServletResponse real, Object handler) throws Exception {
        HandlerMethod method = (HandlerMethod) handler;
        ProtectedHandler protection = methods.apply(method);
        HandlerAdapter adapter =
                others.obtain().stream().filter(one -> one.supports(handler)).findFirst().orElseThrow();
        boolean resumed = WebAsyncUtils.getAsyncManager(original).hasConcurrentResult();
        ServletExchange exchange = resumed ? ServletExchange.of(original, handler) : null;
        HttpServletRequest request = original;
        if (exchange == null) {
            BodyUse use = resumed ? BodyUse.NONE : protection.bodyUse();
            ReceivedRequest received =
                    use == BodyUse.NONE ? null : new ReceivedRequest(original, use == BodyUse.STREAM);
            request = received == null ? original : received.request();
            exchange = new ServletExchange(method, adapter, request, received, advice.obtain());
            request.setAttribute(ServletExchange.ATTRIBUTE, exchange);
        }
        CapturedResponse response = exchange.dispatch(real);
        RequestAttributes outer = RequestContextHolder.getRequestAttributes();
        RequestContextHolder.setRequestAttributes(new Attributes(request, response, outer));
        ModelAndView view = null;
        try {
            view = call(adapter, request, method, protection, exchange);
        } catch (Exception | Error failure) {
            if (!exchange.isReplaced()) {
                exchange.abandon();
                response.release();
                if (exchange.wasCalled() && looksLikeLostClient(failure)) {
                    real.setStatus(HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
                }
                throw failure;
            }
            LOG.debug("Advice around " + method + " failed without a value; the stored response is sent", failure);
        } finally {
            RequestContextHolder.setRequestAttributes(outer);
        }
        if (WebAsyncUtils.getAsyncManager(request).isConcurrentHandlingStarted() || request.isAsyncStarted()) {
            response.release();
            request.getAsyncContext().addListener(new AbandonAtEnd(exchange));
        } else if (view == null || exchange.isReplaced()) {
            exchange.complete();
            return null;
        }
        return view;
    }

    /** A request that a validator refuses still gets its stored response; see {@link Handlers}. */
    private static ModelAndView call(HandlerAdapter adapter, HttpServletRequest request, HandlerMethod method,
                                     ProtectedHandler protection, ServletExchange exchange) throws Exception {
        try {
            return adapter.handle(request, exchange.response(), method);
        } catch (Exception invalid) {
            if (!Handlers.isValidationFailure(invalid) || !exchange.restartForReplay()) {
                throw invalid;
            }
            try {
                return adapter.handle(request, exchange.response(), Handlers.unvalidated(method, call -> {
                    if (!protection.isRepeat(call, exchange)) {
                        throw invalid;
                    }
                    exchange.called();
                    return call.proceed();
                }));
            } catch (Exception failure) {
                throw exchange.wasCalled() ? failure : invalid;
            }
        }
    }

    /**
     * Spring takes a broken connection to a database or another service for one to the client. It then swallows the
     * exception, and the client would get an empty response with the status 200.
     */
    private static boolean looksLikeLostClient(Throwable failure) {
        return DisconnectedClientHelper.isClientDisconnectedException(failure);
    }

    private static boolean hasAdvice(ApplicationContext context, Class<?> kind) {
        return ControllerAdviceBean.findAnnotatedBeans(context).stream().map(ControllerAdviceBean::getBeanType)
                .anyMatch(type -> type != null && type != OpenRequestAdvice.class && kind.isAssignableFrom(type));
    }

    /** Spring 6 requires this method. */
    public long getLastModified(HttpServletRequest request, Object handler) {
        return -1;
    }

    /** Gives the wrappers to code that asks RequestContextHolder. Scoped beans stay with the original request. */
    private static final class Attributes extends ServletRequestAttributes {
        private final RequestAttributes outer;

        Attributes(HttpServletRequest request, HttpServletResponse response, RequestAttributes outer) {
            super(request, response);
            this.outer = outer;
        }

        @Override
        public Object getAttribute(String name, int scope) {
            return outer.getAttribute(name, scope);
        }

        @Override
        public void setAttribute(String name, Object value, int scope) {
            outer.setAttribute(name, value, scope);
        }

        @Override
        public void removeAttribute(String name, int scope) {
            outer.removeAttribute(name, scope);
        }

        @Override
        public void registerDestructionCallback(String name, Runnable callback, int scope) {
            outer.registerDestructionCallback(name, callback, scope);
        }
    }

    /** After a time-out or a lost connection, nothing renders the method's value. */
    private record AbandonAtEnd(ServletExchange exchange) implements AsyncListener {
        @Override
        public void onComplete(AsyncEvent event) {
            exchange.abandon();
        }

        @Override
        public void onTimeout(AsyncEvent event) {
            exchange.abandon();
        }

        @Override
        public void onError(AsyncEvent event) {
            exchange.abandon();
        }

        @Override
        public void onStartAsync(AsyncEvent event) {
            exchange.abandon();
        }
    }
}
