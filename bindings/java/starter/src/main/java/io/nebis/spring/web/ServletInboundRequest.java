// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.Sender;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.lang.reflect.Method;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** The {@link InboundRequest} of a servlet. {@code response} may be null. */
record ServletInboundRequest(HttpServletRequest request, HttpServletResponse response) implements InboundRequest {
    private static final String NOTES = "io.nebis.notes";
    private static final String MADE_BY_TEST =
            "org.springframework.test.context.web.ServletTestExecutionListener.createdByTheTestContextFramework";

    static InboundRequest current() {
        return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                && !hasEnded(current.getRequest())
                ? new ServletInboundRequest(current.getRequest(), current.getResponse()) : NONE;
    }

    /** Is {@link OpenRequest#of}, but creates no notes, because every response asks it. */
    @SuppressWarnings("unchecked") // only notes() sets the attribute
    static OpenRequest openRequest(HttpServletRequest request) {
        return hasEnded(request) ? null : OpenRequest.in((Map<Object, Object>) request.getAttribute(NOTES));
    }

    @Override
    public void headers(List<String> names, BiConsumer<String, String> visitor) {
        for (String name : names != null ? names : Collections.list(request.getHeaderNames())) {
            for (Enumeration<String> values = request.getHeaders(name); values != null && values.hasMoreElements();) {
                visitor.accept(name, values.nextElement());
            }
        }
    }

    @Override
    public Sender sender() {
        List<Header> headers = new ArrayList<>();
        headers(null, (name, value) -> headers.add(new Header(name, value)));
        Sender sender = new Sender(headers, request.getQueryString(), request.getRemoteAddr(), null);
        HttpSession session = request.getSession(false);
        return session == null || session.isNew() ? sender.withSession(request.getRequestedSessionId(), List.of())
                : sender.withSession(session.getId(), Collections.list(session.getAttributeNames()));
    }

    @Override
    public Principal user() {
        return request.getUserPrincipal();
    }

    @Override
    public String remoteUser() {
        return request.getRemoteUser();
    }

    @Override
    public ControllerExchange controller(Method method) {
        return request.getAttribute(ServletExchange.ATTRIBUTE) instanceof ServletExchange found && found.calls(method)
                ? found : null;
    }

    @Override
    public void setHeader(String name, String value) {
        if (response != null && !hasEnded(request)) {
            response.setHeader(name, value);
        }
    }

    @Override
    public void setStatus(int status) {
        if (response != null && !hasEnded(request)) {
            response.setStatus(status);
        }
    }

    @Override
    public void protectStatus(IdempotentException refusal) {
        if (!hasEnded(request)) {
            request.setAttribute(RefusalResolver.ATTRIBUTE, refusal);
        }
    }

    @Override
    public boolean isBoundToThread() {
        return true;
    }

    /** Spring's test framework binds one made-up request to a whole test method. */
    @Override
    @SuppressWarnings("unchecked") // only this method sets the attribute
    public Map<Object, Object> notes() {
        if (hasEnded(request) || request.getAttribute(MADE_BY_TEST) != null) {
            return null;
        }
        if (request.getAttribute(NOTES) == null) {
            request.setAttribute(NOTES, new ConcurrentHashMap<>());
        }
        return (Map<Object, Object>) request.getAttribute(NOTES);
    }

    /** Spring MVC renders a response on a servlet thread, which may wait. */
    @Override
    public void respondAfter(CompletableFuture<?> recorded) {
        recorded.join();
    }

    /** Applications pass a request on to tasks that outlive it. Tomcat then throws from each of its methods. */
    private static boolean hasEnded(HttpServletRequest request) {
        try {
            request.getProtocol();
            return false;
        } catch (IllegalStateException recycled) {
            return true;
        }
    }
}
