// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import org.springframework.util.ClassUtils;

/** Finds the request of the current thread. */
public final class CurrentRequest {
    private static final boolean HAS_SERVLETS = isPresent("jakarta.servlet.http.HttpServletRequest")
            && isPresent("org.springframework.web.context.request.RequestContextHolder");
    private static final ScopedValue<InboundRequest> BOUND = ScopedValue.newInstance();

    private CurrentRequest() { }

    /** Returns {@link InboundRequest#NONE} if there is none. */
    public static InboundRequest get() {
        if (BOUND.isBound() && BOUND.get() != null) {
            return BOUND.get();
        }
        return HAS_SERVLETS ? ServletInboundRequest.current() : InboundRequest.NONE;
    }

    /** Returns a scope in which the thread has this request, which is not a servlet's, or with null none of those. */
    public static ScopedValue.Carrier bind(InboundRequest request) {
        return ScopedValue.where(BOUND, request);
    }

    /** Returns whether the application has servlets. */
    public static boolean hasServlets() {
        return HAS_SERVLETS;
    }

    private static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, CurrentRequest.class.getClassLoader());
    }
}
