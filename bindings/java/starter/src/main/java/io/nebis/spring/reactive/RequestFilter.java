// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.web.HttpValues;
import io.nebis.spring.web.OpenRequest;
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
            GuardedResponse guarded = new GuardedResponse(exchange.getResponse(), () -> OpenRequest.of(request));
            return request.run(chain.filter(exchange.mutate().response(guarded).build()))
                    .then(Mono.defer(() -> guarded.mayWrite() ? Mono.empty()
                            : answer(request, guarded, exchange, null)))
                    .onErrorResume(failure -> isWithheld(OpenRequest.of(request), failure) && !guarded.isCommitted(),
                            failure -> answer(request, guarded, exchange, failure));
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

    private static boolean isWithheld(OpenRequest open, Throwable failure) {
        int status = HttpValues.statusOf(failure);
        return open != null && (status == 0 || open.withholds(status));
    }

    private static Mono<Void> answer(WebFluxRequest request, GuardedResponse guarded, ServerWebExchange exchange,
            Throwable escaped) {
        OpenRequest open = OpenRequest.of(request);
        open.logReplaced(escaped);
        guarded.discard();
        return Messages.send(exchange, open.problem());
    }
}
