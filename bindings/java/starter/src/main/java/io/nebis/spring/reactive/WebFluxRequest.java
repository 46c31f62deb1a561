// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.jni.Header;
import io.nebis.jni.Sender;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.caller.ReactiveRequest;
import io.nebis.spring.effects.Causes;
import io.nebis.spring.web.ControllerExchange;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebSession;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** What the protected methods of one WebFlux request share. */
final class WebFluxRequest implements ReactiveRequest {
    static final String ATTRIBUTE = WebFluxRequest.class.getName();

    /** The client and the running attempts. The request is cancelled when none of them is left. */
    private final AtomicInteger interested = new AtomicInteger(1);
    private final Disposable.Swap handling = Disposables.swap();
    private volatile ServerWebExchange exchange;
    private volatile WebFluxExchange controller;
    private volatile IdempotentException unfinished;

    WebFluxRequest(ServerWebExchange exchange) {
        this.exchange = exchange;
    }

    /** Subscribes to the request's handler, with this object in its context. */
    Mono<Void> run(Mono<Void> handler) {
        return Mono.create(sink -> {
            sink.onCancel(this::leave);
            handling.update(handler.subscribe(null, sink::error, sink::success,
                    Context.of(sink.contextView()).put(ReactiveRequest.class, this)));
        });
    }

    /** A later filter may have replaced the exchange. */
    void update(ServerWebExchange latest) {
        exchange = latest;
    }

    void protect(WebFluxExchange called) {
        controller = called;
    }

    /** Returns the cause that means that the request has no outcome yet, or null. */
    IdempotentException unfinishedIn(Throwable failure) {
        IdempotentException marked = unfinished;
        return marked != null && Causes.of(failure).anyMatch(marked::equals) ? marked : null;
    }

    Mono<Sender> sender() {
        InetSocketAddress peer = exchange.getRequest().getRemoteAddress();
        Sender sender = new Sender(Messages.list(exchange.getRequest().getHeaders()),
                exchange.getRequest().getURI().getRawQuery(), addressOf(peer), null);
        if (exchange.getRequest().getCookies().isEmpty()) {
            return Mono.just(sender);
        }
        return exchange.getSession().filter(this::wasSent)
                .map(session -> sender.withSession(session.getId(), session.getAttributes().keySet()))
                .defaultIfEmpty(sender);
    }

    /** The host string would be a name once other code has looked that up. */
    private static String addressOf(InetSocketAddress peer) {
        if (peer == null) {
            return null;
        }
        return peer.isUnresolved() ? peer.getHostString() : peer.getAddress().getHostAddress();
    }

    @Override
    public ServerWebExchange exchange() {
        return exchange;
    }

    @Override
    public void headers(List<String> names, BiConsumer<String, String> visitor) {
        for (Header header : Messages.list(exchange.getRequest().getHeaders())) {
            if (names == null || names.stream().anyMatch(header.name()::equalsIgnoreCase)) {
                visitor.accept(header.name(), header.value());
            }
        }
    }

    @Override
    public ControllerExchange controller(Method method) {
        return controller != null && controller.calls(method) ? controller : null;
    }

    @Override
    public void setHeader(String name, String value) {
        if (!exchange.getResponse().isCommitted()) {
            exchange.getResponse().getHeaders().set(name, value);
        }
    }

    @Override
    public void markUnfinished(IdempotentException refusal) {
        unfinished = refusal;
    }

    @Override
    public void continueUntil(CompletableFuture<?> recorded) {
        interested.incrementAndGet();
        recorded.whenComplete((value, failure) -> leave());
    }

    @Override
    public void respondAfter(CompletableFuture<?> recorded) {
        controller.respondAfter(recorded);
    }

    private boolean wasSent(WebSession session) {
        return exchange.getRequest().getCookies().values().stream().flatMap(List::stream)
                .anyMatch(cookie -> cookie.getValue().equals(session.getId()));
    }

    private void leave() {
        if (interested.decrementAndGet() == 0) {
            handling.dispose();
        }
    }
}
