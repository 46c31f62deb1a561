// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import org.springframework.util.ClassUtils;

/** Finds the request of the current thread. */
public final class CurrentRequest {
    private static final boolean HAS_SERVLETS = isPresent("jakarta.servlet.http.HttpServletRequest")
            && isPresent("org.springframework.web.context.request.RequestContextHolder");
    private static final ThreadLocal<InboundRequest> BOUND = new ThreadLocal<>();

    private CurrentRequest() { }

    /** Returns {@link InboundRequest#NONE} if there is none. */
    public static InboundRequest get() {
        InboundRequest bound = BOUND.get();
        if (bound != null) {
            return bound;
        }
        return HAS_SERVLETS ? ServletInboundRequest.current() : InboundRequest.NONE;
    }

    /** Puts a request from a Reactor context, or null, on this thread. Returns the one to restore afterwards. */
    public static InboundRequest bind(InboundRequest request) {
        InboundRequest previous = BOUND.get();
        BOUND.set(request);
        return previous;
    }

    /** Returns whether the application has servlets. */
    public static boolean hasServlets() {
        return HAS_SERVLETS;
    }

    private static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, CurrentRequest.class.getClassLoader());
    }
}
