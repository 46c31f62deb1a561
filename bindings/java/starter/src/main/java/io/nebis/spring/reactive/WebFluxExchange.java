// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.engine.Request;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.web.ControllerExchange;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.reactivestreams.Publisher;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.HttpHeaders;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The {@link ControllerExchange} of WebFlux. It is also the response, whose body it keeps until that is recorded. */
final class WebFluxExchange extends ServerHttpResponseDecorator implements ControllerExchange {
    private static final Log LOG = LogFactory.getLog(WebFluxExchange.class);

    private final Method method;
    private final ReceivedBody received;
    /** The headers from filters, which also run for a replay. */
    private final List<Header> earlierHeaders;
    private final CompletableFuture<Response> rendered = new CompletableFuture<>();
    private volatile CompletableFuture<?> recorded = CompletableFuture.completedFuture(null);
    private volatile int maxBytes;
    /** Null if it was not held back. */
    private volatile byte[] body = {};
    private volatile Response replacement;
    private volatile boolean called;
    private volatile boolean mayRun = true;

    WebFluxExchange(Method method, ReceivedBody received) {
        super(received.exchange().getResponse());
        this.method = BridgeMethodResolver.findBridgedMethod(method);
        this.received = received;
        earlierHeaders = Messages.list(getHeaders());
    }

    boolean calls(Method other) {
        return method.equals(BridgeMethodResolver.findBridgedMethod(other));
    }

    boolean isReplaced() {
        return replacement != null;
    }

    boolean wasCalled() {
        return called;
    }

    /** A validator has refused the request. */
    void allowOnlyReplay() {
        mayRun = false;
    }

    void respondAfter(CompletableFuture<?> future) {
        recorded = future;
    }

    /** The method's value will not become the response. It may block. */
    void abandon() {
        rendered.complete(null);
    }

    /** Like {@link #abandon}, on a thread that may block. */
    Mono<Void> abandonLater() {
        return Mono.defer(() -> report(null));
    }

    /** Records the response, and then sends it. */
    Mono<Void> complete() {
        return Mono.defer(() -> report(isReplaced() || maxBytes == 0 ? null : snapshot())).then(Mono.defer(() -> {
            if (body == null || isCommitted()) {
                return Mono.empty();
            }
            if (!isReplaced()) {
                return Messages.sendBody(getDelegate(), body);
            }
            getHeaders().clear();
            earlierHeaders.forEach(header -> getHeaders().add(header.name(), header.value()));
            return Messages.send(received.exchange(), replacement);
        }));
    }

    @Override
    public Request received(String extraParameter) {
        return received.toHash(extraParameter);
    }

    @Override
    public void called() {
        called = true;
    }

    @Override
    public boolean mayRun() {
        return mayRun;
    }

    @Override
    public void capture(int limit) {
        maxBytes = limit;
    }

    @Override
    public void whenRendered(Consumer<Response> listener) {
        rendered.thenAccept(listener).exceptionally(failure -> {
            LOG.error("The response of " + method + " could not be recorded", failure);
            return null;
        });
    }

    /** WebFlux renders asynchronously, so a record that commits with a JDBC transaction has the method's value. */
    @Override
    public Response render(Object value) {
        return null;
    }

    @Override
    public void respondWith(Response instead) {
        replacement = instead;
    }

    /** Some writers subscribe to the method's Mono only through the content, so its first signal decides. */
    @Override
    public Mono<Void> writeWith(Publisher<? extends DataBuffer> content) {
        return Flux.<DataBuffer>from(content).switchOnFirst((first, all) -> Messages.gather(all, maxBytes))
                .<Void>switchOnFirst((first, all) -> {
                    if (!first.hasValue() || isReplaced()) {
                        return all.then();
                    }
                    body = first.get().length <= maxBytes ? first.get() : null;
                    return body != null ? all.then() : super.writeWith(all.map(bufferFactory()::wrap));
                }).then();
    }

    @Override
    public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> content) {
        return writeWith(Flux.from(content).concatMap(part -> part));
    }

    /** The server completes the response when the handler has ended. */
    @Override
    public Mono<Void> setComplete() {
        return Mono.empty();
    }

    /** The listener of a method with a plain value blocks until its record is stored. */
    private Mono<Void> report(Response sent) {
        Mono<Void> reported = Mono.fromRunnable(() -> rendered.complete(sent));
        return (maxBytes == 0 ? reported : reported.subscribeOn(Schedulers.boundedElastic()))
                .then(Mono.defer(() -> Mono.fromFuture(recorded, true).then()));
    }

    private Response snapshot() {
        List<Header> headers = Messages.list(getHeaders());
        earlierHeaders.forEach(headers::remove);
        headers.removeIf(header -> HttpHeaders.CONTENT_LENGTH.equalsIgnoreCase(header.name()));
        headers.add(new Header(STORED_AS_HTTP, "body"));
        return new Response(getStatusCode() == null ? 200 : getStatusCode().value(), headers,
                isCommitted() ? null : body);
    }
}
