// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.calls.WebClientWatcher;
import java.time.Duration;
import java.util.stream.Stream;
import org.springframework.core.io.buffer.DataBufferLimitException;
import org.springframework.http.HttpHeaders;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Protects WebClient's calls without blocking. It runs first, so it sees the service id. */
final class WebClientFilter implements WebClientWatcher.Filter {
    /** The request attribute for where the request was assembled. Every subscription sees the same value. */
    static final String ORIGIN = Origin.class.getName();

    private final Services services;

    private record Received(ClientResponse response, Reply reply) { }

    WebClientFilter(Services services) {
        this.services = services;
    }

    @Override
    public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
        Destination destination = services.find(null, request.method().name(), request.url().toString());
        if (destination == null) {
            return WebClientWatcher.exchange(request, next);
        }
        return Mono.deferContextual(context -> {
            Call call = new Call(destination, origin(request, context), request.headers()::getFirst);
            ClientRequest.Builder sent = ClientRequest.from(request)
                    .headers(new SentHeaders(request.headers())::writeTo)
                    .headers(headers -> headers.set(Call.REQUEST_ID, call.requestId()));
            if (call.needsBody()) {
                sent.body((message, codecs) -> request.body().insert(new KeyedRequest(message, call), codecs));
            } else if (call.needsKey()) {
                sent.headers(headers -> headers.set(Call.KEY, call.key(null, null))).body((message, codecs) -> {
                    call.replaceRelayedKey(message.getHeaders()); // a later filter may have copied it
                    return request.body().insert(message, codecs);
                });
            }
            return call.isProtected() ? exchange(call, sent.build(), next) : next.exchange(sent.build());
        });
    }

    private static Origin origin(ClientRequest request, ContextView context) {
        Origin subscribed = Origin.current();
        Origin assembled = (Origin) request.attribute(ORIGIN).orElse(subscribed);
        Origin.Incoming incoming = context.getOrDefault(Origin.Incoming.class,
                Origin.Incoming.NONE.equals(assembled.incoming()) ? subscribed.incoming() : assembled.incoming());
        Stream<Origin> enclosing = context.<IdempotentContext>getOrEmpty(IdempotentContext.class)
                .map(attempt -> Origin.of(attempt, incoming, false)).stream();
        Origin found = Stream.concat(enclosing, Stream.of(assembled, subscribed))
                .filter(origin -> origin.keys().isDerived()).findFirst().orElse(assembled);
        return new Origin(found.keys(), found.context(), found.calling(), incoming, false);
    }

    /** A round that ends empty has waited, and is repeated. */
    private static Mono<ClientResponse> exchange(Call call, ClientRequest request, ExchangeFunction next) {
        return Mono.defer(() -> next.exchange(request)).single().flatMap(response -> peek(call, response))
                .onErrorResume(failure -> {
                    Duration delay = call.delayAfter(failure);
                    return delay == null ? Mono.error(failure) : Mono.delay(delay).then(Mono.empty());
                })
                .flatMap(received -> decide(call, received))
                .repeatWhenEmpty(rounds -> rounds)
                .doOnError(failure -> call.end(true)).doOnCancel(() -> call.end(true));
    }

    private static Mono<ClientResponse> decide(Call call, Received received) {
        Mono<Void> release = Mono.defer(received.response()::releaseBody).onErrorComplete();
        try {
            Duration delay = call.delayAfter(received.reply());
            return delay == null ? Mono.just(received.response()) : release.then(Mono.delay(delay)).then(Mono.empty());
        } catch (OutcomeUnknownException unknown) {
            return release.then(Mono.error(unknown));
        }
    }

    private static Mono<Received> peek(Call call, ClientResponse response) {
        int status = response.statusCode().value();
        HttpHeaders headers = response.headers().asHttpHeaders();
        if (!Reply.isJson(headers.getFirst("Content-Type")) || headers.getContentLength() > Buffers.MAX_BYTES) {
            return Mono.just(new Received(response, Reply.of(status, headers::getFirst, new byte[0])));
        }
        return Buffers.read(response.body((message, codecs) -> message.getBody()))
                .onErrorMap(DataBufferLimitException.class, e -> call.unknown(
                        "was answered with over 16 MiB of JSON. Send Content-Length, or use application/x-ndjson", e))
                .map(body -> new Received(response.mutate().body(consumed -> Buffers.of(body)).build(),
                        Reply.of(status, headers::getFirst, body)));
    }
}
