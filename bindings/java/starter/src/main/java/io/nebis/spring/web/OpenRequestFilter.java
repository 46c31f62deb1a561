// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.util.WebUtils;

/** Sends the problem document of an {@link OpenRequest} in place of a refusal by a controller, handler or filter. */
public final class OpenRequestFilter extends OncePerRequestFilter implements Ordered {
    /** Inside the filters that observe the response, and outside those of the application and its security. */
    private static final int ORDER = HIGHEST_PRECEDENCE + 10;

    @Override
    public int getOrder() {
        return ORDER;
    }

    @Override
    protected boolean shouldNotFilterAsyncDispatch() {
        return false;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        GuardedResponse earlier = WebUtils.getNativeResponse(response, GuardedResponse.class);
        GuardedResponse guarded = earlier != null ? earlier : new GuardedResponse(request, response);
        Exception escaped = null;
        try {
            chain.doFilter(request, earlier != null ? response : guarded);
        } catch (IOException | ServletException | RuntimeException failure) {
            if (guarded.open() == null || guarded.isCommitted()) {
                throw failure;
            }
            escaped = failure;
        }
        if (escaped != null || !request.isAsyncStarted() && !guarded.mayWrite()) {
            guarded.open().logReplaced(escaped);
            guarded.discard();
            ProblemResolver.send(guarded.open().problem(), request, (HttpServletResponse) guarded.getResponse());
        }
    }
}
