// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.spring.web.OpenRequest;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Commits no response that an {@link OpenRequest} withholds. It passes any other on, and buffers nothing. */
final class GuardedResponse extends ServerHttpResponseDecorator {
    private static final int OK = 200;

    /** Returns null unless the request is open. */
    private final Supplier<OpenRequest> request;

    GuardedResponse(ServerHttpResponse response, Supplier<OpenRequest> request) {
        super(response);
        this.request = request;
    }

    @Override
    public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
        // The method may run only when its value is subscribed to.
        Publisher<? extends DataBuffer> checked = body instanceof Mono<? extends DataBuffer> one
                ? one.doOnSuccess(this::check) : Flux.from(body).doOnNext(this::check);
        return super.writeWith(checked).onErrorComplete(Withheld.class);
    }

    @Override
    public Mono<Void> setComplete() {
        return Mono.defer(() -> mayWrite() ? super.setComplete() : Mono.empty());
    }

    /** Gives a body that stays the status of the open request. */
    boolean mayWrite() {
        OpenRequest open = request.get();
        if (open == null || isCommitted()) {
            return true;
        }
        int status = getStatusCode() == null ? OK : getStatusCode().value();
        if (open.withholds(status)) {
            return false;
        }
        setStatusCode(HttpStatusCode.valueOf(open.statusFor(status)));
        return true;
    }

    /** Forgets the application's answer, but not the headers of filters, such as those for CORS. */
    void discard() {
        getHeaders().clearContentHeaders();
    }

    private void check(DataBuffer buffer) {
        if (!mayWrite()) {
            DataBufferUtils.release(buffer);
            throw new Withheld();
        }
    }

    private static final class Withheld extends RuntimeException {
        private static final long serialVersionUID = 1;

        Withheld() {
            super(null, null, false, false);
        }
    }
}
