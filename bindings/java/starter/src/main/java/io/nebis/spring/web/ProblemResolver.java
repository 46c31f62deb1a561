// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.Ordered;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;

/**
 * Answers an {@link IdempotentException} with the gateway's problem document, or a browser with an error page. The
 * application's handlers go first.
 */
public final class ProblemResolver implements HandlerExceptionResolver, Ordered {
    private static final Log LOG = LogFactory.getLog(ProblemResolver.class);

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response, Object handler,
                                         Exception exception) {
        Response problem = exception instanceof IdempotentException known ? known.getHttpResponse() : null;
        if (problem == null || response.isCommitted()) {
            return null;
        }
        if (problem.status() == HttpServletResponse.SC_INTERNAL_SERVER_ERROR) {
            LOG.error("An @Idempotent method failed", exception);
        }
        send(problem, request, response);
        return new ModelAndView();
    }

    static void send(Response problem, HttpServletRequest request, HttpServletResponse response) {
        boolean asPage = ErrorPages.replaces(problem, new ServletInboundRequest(request, response));
        response.resetBuffer();
        response.setStatus(problem.status());
        for (Header header : asPage ? ErrorPages.headersOf(problem) : problem.headers()) {
            response.setHeader(header.name(), header.value());
        }
        try {
            if (asPage) {
                response.sendError(problem.status(), ErrorPages.messageOf(problem));
            } else {
                response.getOutputStream().write(problem.body());
            }
        } catch (IOException e) {
            LOG.debug("The client did not receive a problem document", e);
        }
    }
}
