// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.security.Principal;
import java.util.Collections;
import java.util.Enumeration;
import java.util.function.BiConsumer;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** The servlet request of the current thread. Without one, or without Spring MVC, these methods do nothing. */
public final class CurrentRequest {
    private static final boolean AVAILABLE = isPresent("jakarta.servlet.http.HttpServletRequest")
            && isPresent("org.springframework.web.context.request.RequestContextHolder");

    private CurrentRequest() { }

    /** Visits each value of one header or, if the name is null, of all headers. */
    public static void headers(String name, BiConsumer<String, String> visitor) {
        if (AVAILABLE) {
            Servlet.headers(name, visitor);
        }
    }

    /** Returns the name of the user that the container has authenticated, or null. */
    public static String principal() {
        return AVAILABLE ? Servlet.principal() : null;
    }

    /** Sets a header of the response. */
    public static void setHeader(String name, String value) {
        if (AVAILABLE) {
            Servlet.setHeader(name, value);
        }
    }

    /** Sets the status of the response. */
    public static void setStatus(int status) {
        if (AVAILABLE) {
            Servlet.setStatus(status);
        }
    }

    private static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, CurrentRequest.class.getClassLoader());
    }

    private static final class Servlet {
        static void headers(String name, BiConsumer<String, String> visitor) {
            HttpServletRequest request = request();
            if (request == null) {
                return;
            }
            if (name == null) {
                Collections.list(request.getHeaderNames()).forEach(each -> headers(each, visitor));
                return;
            }
            for (Enumeration<String> values = request.getHeaders(name); values != null && values.hasMoreElements();) {
                visitor.accept(name, values.nextElement());
            }
        }

        static String principal() {
            HttpServletRequest request = request();
            Principal user = request == null ? null : request.getUserPrincipal();
            return user == null ? null : user.getName();
        }

        static void setHeader(String name, String value) {
            HttpServletResponse response = response();
            if (response != null) {
                response.setHeader(name, value);
            }
        }

        static void setStatus(int status) {
            HttpServletResponse response = response();
            if (response != null) {
                response.setStatus(status);
            }
        }

        private static HttpServletRequest request() {
            return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                    ? current.getRequest() : null;
        }

        private static HttpServletResponse response() {
            return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                    ? current.getResponse() : null;
        }
    }
}
