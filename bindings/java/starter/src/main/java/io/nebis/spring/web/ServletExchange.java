// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.Request;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.support.Supertypes;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.http.HttpEntity;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.context.request.ServletWebRequest;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.method.support.HandlerMethodReturnValueHandlerComposite;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.servlet.HandlerAdapter;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/** The {@link ControllerExchange} of Spring MVC. It lasts over the dispatches of an asynchronous request. */
final class ServletExchange implements ControllerExchange {
    static final String ATTRIBUTE = "io.nebis.exchange";

    private static final Log LOG = LogFactory.getLog(ServletExchange.class);
    /** A value that is rendered inside a transaction must not reach the client before the commit. */
    private static final int NO_LIMIT = Integer.MAX_VALUE;
    private static final int MAX_WRAPPERS = 3;
    /** Spring would search the controller's supertypes and build a proxy for each request. */
    private static final ClassValue<Map<Class<?>, Optional<Annotation>>> CLASS_ANNOTATIONS = new ClassValue<>() {
        @Override
        protected Map<Class<?>, Optional<Annotation>> computeValue(Class<?> controller) {
            return new ConcurrentHashMap<>();
        }
    };

    private final HandlerMethod handler;
    private final HandlerAdapter adapter;
    private final HttpServletRequest request;
    private final ReceivedRequest received;
    private final ApplicationAdvice advice;
    private final CompletableFuture<Response> rendered = new CompletableFuture<>();
    private volatile CapturedResponse response;
    /** The headers from filters and interceptors, which also run for a replay. */
    private List<Header> earlierHeaders = List.of();
    private int maxBytes;
    private volatile Response replacement;
    private volatile boolean called;
    private volatile boolean mayRun = true;
    /** The body after the application's advice; empty until one is written. */
    private volatile Optional<Object> written = Optional.empty();

    /** Which kinds of body advice the application has. */
    record ApplicationAdvice(boolean onRequests, boolean onResponses) { }

    /** {@code received} is null unless the method hashes what the client sent. */
    ServletExchange(HandlerMethod handler, HandlerAdapter adapter, HttpServletRequest request,
                    ReceivedRequest received, ApplicationAdvice advice) {
        this.advice = advice;
        this.handler = handler;
        this.adapter = adapter;
        this.request = request;
        this.received = received;
    }

    /** Returns null unless the request is on its way to this method, or back from it. */
    static ServletExchange of(HttpServletRequest request, Object handler) {
        return request.getAttribute(ATTRIBUTE) instanceof ServletExchange exchange && !exchange.rendered.isDone()
                && handler instanceof HandlerMethod method && exchange.calls(method.getMethod()) ? exchange : null;
    }

    boolean calls(Method method) {
        return BridgeMethodResolver.findBridgedMethod(handler.getMethod())
                .equals(BridgeMethodResolver.findBridgedMethod(method));
    }

    /** Starts a dispatch, and returns the response to write to. */
    CapturedResponse dispatch(HttpServletResponse real) {
        response = new CapturedResponse(real);
        if (maxBytes > 0) {
            response.hold(maxBytes);
        }
        return response;
    }

    CapturedResponse response() {
        return response;
    }

    boolean isReplaced() {
        return replacement != null;
    }

    /** Records the response, and then lets it go to the client. */
    void complete() throws IOException {
        rendered.complete(isReplaced() || maxBytes == 0 ? null : withoutSessionId(response.snapshot(earlierHeaders)));
        if (isReplaced() && response.isHolding()) {
            boolean asPage = ErrorPages.replaces(replacement, new ServletInboundRequest(request, response));
            response.replace(earlierHeaders, asPage ? ErrorPages.forServlet(replacement) : replacement);
        }
        response.release();
    }

    /** The method's value will not become the response. */
    void abandon() {
        rendered.complete(null);
    }

    @Override
    public Request received(String extraParameter) throws IOException {
        return received == null ? null : received.toHash(extraParameter);
    }

    @Override
    public Request receivedAfterAdvice(String extraParameter) {
        return received == null ? null : received.toHashAfterAdvice(extraParameter);
    }

    /** Returns the request if it is hashed and the application's advice may replace its body, and otherwise null. */
    ReceivedRequest adviceMayReplace() {
        return advice.onRequests() && received != null && received.isOneBody() ? received : null;
    }

    /** Prepares a second reading of a request that has not reached the method. Returns false if there can be none. */
    boolean restartForReplay() {
        if (called || received == null) {
            return false;
        }
        mayRun = false;
        received.rewind();
        return true;
    }

    boolean wasCalled() {
        return called;
    }

    void wrote(Object body) {
        written = Optional.ofNullable(body);
    }

    @Override
    public void called() {
        called = true;
    }

    @Override
    public boolean mayRun() {
        return mayRun;
    }

    @Override
    public int status() {
        ResponseStatus declared = annotation(ResponseStatus.class);
        return declared != null ? declared.code().value() : response.getStatus();
    }

    @Override
    public boolean hasResponseAdvice() {
        return advice.onResponses();
    }

    @Override
    public boolean adviceReplaced(Object body) {
        return body != null && written.filter(made -> !contains(made, body, MAX_WRAPPERS)).isPresent();
    }

    private static boolean contains(Object wrapper, Object body, int depth) {
        if (wrapper == body || wrapper == null || depth == 0) {
            return wrapper == body;
        }
        List<Object> parts = new ArrayList<>(wrapper instanceof Map<?, ?> map ? map.values()
                : wrapper instanceof List<?> list ? list
                : wrapper instanceof Optional<?> optional ? optional.stream().toList() : List.of());
        ReflectionUtils.doWithFields(wrapper.getClass(), field -> parts.add(field.get(wrapper)),
                field -> !Modifier.isStatic(field.getModifiers()) && !Supertypes.isJdk(field.getDeclaringClass())
                        && field.trySetAccessible());
        return parts.stream().anyMatch(part -> contains(part, body, depth - 1));
    }

    @Override
    public void capture(int limit) {
        if (maxBytes == 0) {
            earlierHeaders = response.headers();
        }
        maxBytes = limit;
        response.hold(limit);
    }

    @Override
    public void whenRendered(Consumer<Response> listener) {
        rendered.thenAccept(listener).exceptionally(failure -> {
            LOG.error("The response of " + handler + " could not be recorded", failure);
            return null;
        });
    }

    @Override
    public void respondWith(Response instead) {
        replacement = instead;
        if (maxBytes == 0) {
            capture(NO_LIMIT);
        }
    }

    @Override
    public Response render(Object value) {
        if (!response.isHolding() || !(adapter instanceof RequestMappingHandlerAdapter mvc)) {
            return null;
        }
        Response before = response.snapshot(List.of());
        ResponseStatus status = annotation(ResponseStatus.class);
        boolean written = value == null && (before.body().length > 0 || response.isCommitted());
        boolean isBody = annotation(ResponseBody.class) != null || value instanceof HttpEntity;
        if (!written && !isBody || status != null && !status.reason().isEmpty()) {
            return null;
        }
        try {
            response.hold(NO_LIMIT);
            if (status != null) {
                response.setStatus(status.code().value());
            }
            if (value != null || !written && status == null) {
                ModelAndViewContainer model = new ModelAndViewContainer();
                new HandlerMethodReturnValueHandlerComposite().addHandlers(mvc.getReturnValueHandlers())
                        .handleReturnValue(value, handler.getReturnValueType(value), model,
                                new ServletWebRequest(request, response));
                if (!model.isRequestHandled()) {
                    return null;
                }
            }
            return response.snapshot(earlierHeaders);
        } catch (Exception e) {
            LOG.debug("Spring MVC will render the value of " + handler + " again, and report this", e);
            return null;
        } finally {
            response.replace(List.of(), before);
        }
    }

    private <A extends Annotation> A annotation(Class<A> type) {
        A own = handler.getMethodAnnotation(type);
        return own != null ? own : CLASS_ANNOTATIONS.get(handler.getBeanType()).computeIfAbsent(type,
                key -> Optional.ofNullable(AnnotatedElementUtils.findMergedAnnotation(handler.getBeanType(), type)))
                .map(type::cast).orElse(null);
    }

    /** A server writes the session id into links for a client that has sent no cookie yet. */
    private static Response withoutSessionId(Response sent) {
        byte[] body = sent.body();
        if (body != null && StringUtils.startsWithIgnoreCase(sent.header("Content-Type"), "text/html")) {
            body = ReceivedRequest.withoutSessionId(new String(body, StandardCharsets.ISO_8859_1))
                    .getBytes(StandardCharsets.ISO_8859_1);
        }
        return new Response(sent.status(), sent.headers().stream()
                .map(header -> new Header(header.name(), ReceivedRequest.withoutSessionId(header.value()))).toList(),
                body);
    }
}
