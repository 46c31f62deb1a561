// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Header;
import io.nebis.jni.Sender;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.caller.Login;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.lang.reflect.Method;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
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

    /** Returns whether the application has servlets. */
    public static boolean isAvailable() {
        return AVAILABLE;
    }

    /** Returns the name of the user that the container has authenticated, or null. */
    public static String principal() {
        Login login = login();
        return login == null ? null : login.reportedName();
    }

    /** Returns the user that the container has authenticated, or null. */
    public static Login login() {
        return AVAILABLE ? Servlet.login() : null;
    }

    /** Returns the request's remote user, or null. */
    public static String remoteUser() {
        return AVAILABLE ? Servlet.remoteUser() : null;
    }

    /** Returns null if there is no request. */
    public static Sender sender() {
        return AVAILABLE ? Servlet.sender() : null;
    }

    /** Returns null unless Spring MVC is calling this method for the request. */
    public static ControllerExchange exchange(Method method) {
        return AVAILABLE ? Servlet.exchange(method) : null;
    }

    /** Tells {@link UnfinishedResolver} that this exception means that the request has no outcome yet. */
    public static void markUnfinished(IdempotentException unfinished) {
        if (AVAILABLE) {
            Servlet.markUnfinished(unfinished);
        }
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

        static Login login() {
            HttpServletRequest request = request();
            Principal user = request == null ? null : request.getUserPrincipal();
            return user == null ? null : new Login(user.getName(), user);
        }

        static String remoteUser() {
            HttpServletRequest request = request();
            return request == null ? null : request.getRemoteUser();
        }

        static Sender sender() {
            HttpServletRequest request = request();
            if (request == null) {
                return null;
            }
            List<Header> headers = new ArrayList<>();
            headers(null, (name, value) -> headers.add(new Header(name, value)));
            Sender sender = new Sender(headers, request.getQueryString(), request.getRemoteAddr(), null);
            HttpSession session = request.getSession(false);
            return session == null || session.isNew() ? sender
                    : sender.withSession(session.getId(), Collections.list(session.getAttributeNames()));
        }

        static ControllerExchange exchange(Method method) {
            HttpServletRequest request = request();
            return request != null && request.getAttribute(ServletExchange.ATTRIBUTE) instanceof ServletExchange found
                    && found.calls(method) ? found : null;
        }

        static void markUnfinished(IdempotentException unfinished) {
            HttpServletRequest request = request();
            if (request != null) {
                request.setAttribute(UnfinishedResolver.ATTRIBUTE, unfinished);
            }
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
                    && !hasEnded(current.getRequest()) ? current.getRequest() : null;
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

        private static HttpServletResponse response() {
            return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                    ? current.getResponse() : null;
        }
    }
}
