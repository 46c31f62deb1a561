// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.common;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Takes the user from the session, where a login page has put "userId" and, for staff, "admin". */
@Component
public class Login implements HandlerInterceptor, WebMvcConfigurer {
    private static final ThreadLocal<String> USER_ID = new ThreadLocal<>();

    /** Returns null in a webhook, a listener or a job. */
    public static String userId() {
        return USER_ID.get();
    }

    public static void runAs(String userId, Runnable work) {
        USER_ID.set(userId);
        try {
            work.run();
        } finally {
            USER_ID.remove();
        }
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(this).excludePathPatterns("/webhooks/**", "/error");
        registry.addInterceptor(new AdminsOnly()).addPathPatterns("/admin/**");
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        HttpSession session = request.getSession(false);
        if (session == null || !(session.getAttribute("userId") instanceof String userId)) {
            throw new ShopException(401, "Please log in.");
        }
        USER_ID.set(userId);
        return true;
    }

    @Override
    public void afterCompletion(HttpServletRequest request, HttpServletResponse response, Object handler,
            Exception failure) {
        USER_ID.remove();
    }

    private static final class AdminsOnly implements HandlerInterceptor {
        @Override
        public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
            if (!Boolean.TRUE.equals(request.getSession().getAttribute("admin"))) {
                throw new ShopException(403, "Only administrators may do this.");
            }
            return true;
        }
    }
}
