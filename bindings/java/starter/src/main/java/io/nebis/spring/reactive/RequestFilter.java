// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/** Puts each request into the Reactor context, and sends the problem documents that no exception handler took. */
public final class RequestFilter implements WebFilter, Ordered {
    /** The attribute with the exception for a browser's error page. Thrown here, it passes no catch-all handler. */
    static final String ERROR_PAGE = "io.nebis.error-page";

    private static final Log LOG = LogFactory.getLog(RequestFilter.class);

    /** After the filters that authenticate the request. */
    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        return Mono.defer(() -> {
            WebFluxRequest request = new WebFluxRequest(exchange);
            exchange.getAttributes().put(WebFluxRequest.ATTRIBUTE, request);
            return request.run(chain.filter(exchange));
        }).onErrorResume(IdempotentException.class, failure -> {
            Response problem = failure.getHttpResponse();
            if (problem == null || exchange.getResponse().isCommitted()) {
                return Mono.error(failure);
            }
            if (problem.status() == HttpStatus.INTERNAL_SERVER_ERROR.value()) {
                LOG.error("An @Idempotent method failed", failure);
            }
            return Messages.send(exchange, problem);
        }).then(Mono.defer(() ->
                exchange.getAttributes().get(ERROR_PAGE) instanceof Exception page ? Mono.error(page) : Mono.empty()));
    }
}
