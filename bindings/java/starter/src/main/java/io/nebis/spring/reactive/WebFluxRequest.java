// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.engine.Sender;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.InboundRequest;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebSession;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** What the protected methods of one WebFlux request share. */
final class WebFluxRequest implements InboundRequest {
    static final String ATTRIBUTE = WebFluxRequest.class.getName();

    /** The client and the running attempts. The request is cancelled when none of them is left. */
    private final AtomicInteger interested = new AtomicInteger(1);
    private final Disposable.Swap handling = Disposables.swap();
    private final Map<Object, Object> notes = new ConcurrentHashMap<>(0);
    private volatile ServerWebExchange exchange;
    private volatile WebFluxExchange controller;
    private volatile IdempotentException protectedRefusal;
    private volatile Sender sender;

    WebFluxRequest(ServerWebExchange exchange) {
        this.exchange = exchange;
    }

    /** Subscribes to the request's handler, with this object in its context. */
    Mono<Void> run(Mono<Void> handler) {
        return Mono.create(sink -> {
            sink.onCancel(this::leave);
            handling.update(handler.subscribe(null, sink::error, sink::success,
                    Context.of(sink.contextView()).put(InboundRequest.class, this)));
        });
    }

    /** A later filter may have replaced the exchange. */
    void update(ServerWebExchange latest) {
        exchange = latest;
    }

    void protect(WebFluxExchange called) {
        controller = called;
    }

    /** Returns what was passed to {@link #protectStatus}, or null. */
    IdempotentException protectedRefusal() {
        return protectedRefusal;
    }

    /** Prepares {@link #sender}, because the session is loaded asynchronously. */
    Mono<Sender> findSender() {
        InetSocketAddress peer = exchange.getRequest().getRemoteAddress();
        Sender found = new Sender(Messages.list(exchange.getRequest().getHeaders()),
                exchange.getRequest().getURI().getRawQuery(), addressOf(peer), null);
        Mono<WebSession> sent = exchange.getRequest().getCookies().isEmpty() ? Mono.empty()
                : exchange.getSession().filter(this::wasSent);
        return sent.map(session -> found.withSession(session.getId(), session.getAttributes().keySet()))
                .defaultIfEmpty(found).doOnNext(complete -> sender = complete);
    }

    @Override
    public Sender sender() {
        return sender;
    }

    @Override
    public Map<Object, Object> notes() {
        return notes;
    }

    /** WebFlux sends an empty value with the status 200. */
    @Override
    public boolean keepsStatus() {
        return false;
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
    public void protectStatus(IdempotentException refusal) {
        protectedRefusal = refusal;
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
