// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferLimitException;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Holds a WebClient request back until its body is encoded, and then adds the key. */
final class KeyedRequest extends ClientHttpRequestDecorator {
    private final Call call;

    KeyedRequest(ClientHttpRequest request, Call call) {
        super(request);
        this.call = call;
    }

    @Override
    public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
        return Buffers.read(body)
                .onErrorMap(DataBufferLimitException.class, e -> new IllegalStateException("A WebClient body of over "
                        + "16 MiB is too large for a derived key. Set the header " + OutgoingCalls.NAME + ".", e))
                .doOnNext(this::addKey)
                .flatMap(bytes -> super.writeWith(Mono.fromSupplier(() -> bufferFactory().wrap(bytes))));
    }

    @Override
    public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> body) {
        return writeWith(Flux.<DataBuffer>concat(body));
    }

    @Override
    public Mono<Void> setComplete() {
        addKey(new byte[0]);
        return super.setComplete();
    }

    /** A later filter may have set its own key. */
    private void addKey(byte[] body) {
        String present = getHeaders().getFirst(Call.KEY);
        if (present == null || call.isRelayed(present)) {
            getHeaders().set(Call.KEY, call.key(getHeaders().getFirst("Content-Type"), body));
        }
    }
}
