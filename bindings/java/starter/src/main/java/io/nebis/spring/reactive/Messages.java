// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.web.ErrorPages;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Reads and writes HTTP messages. It uses only those methods of HttpHeaders that Spring 6 and 7 have in common. */
final class Messages {
    private Messages() { }

    static List<Header> list(HttpHeaders headers) {
        List<Header> list = new ArrayList<>();
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        headers.forEach((name, values) -> {
            if (seen.add(name)) {
                values.forEach(value -> list.add(new Header(name, value)));
            }
        });
        return list;
    }

    /** Copies a buffer, and releases it. Its position stays, because an upload's buffer is read again. */
    static byte[] take(DataBuffer buffer) {
        byte[] bytes = new byte[buffer.readableByteCount()];
        buffer.toByteBuffer(buffer.readPosition(), ByteBuffer.wrap(bytes), 0, bytes.length);
        DataBufferUtils.release(buffer);
        return bytes;
    }

    /** Emits a body as one array. If the first array exceeds the limit, the remaining chunks follow it. */
    static Flux<byte[]> gather(Publisher<? extends DataBuffer> body, int limit) {
        return Flux.defer(() -> {
            AtomicLong size = new AtomicLong();
            return Flux.from(body).map(Messages::take).bufferUntil(chunk -> size.addAndGet(chunk.length) > limit);
        }).map(chunks -> {
            ByteArrayOutputStream joined = new ByteArrayOutputStream();
            chunks.forEach(joined::writeBytes);
            return joined.toByteArray();
        }).defaultIfEmpty(new byte[0]);
    }

    /**
     * Sends a response. Its headers replace those of the same name, except the ones that accumulate. In place of a
     * browser's problem document, it leaves the error page to {@link RequestFilter}.
     */
    static Mono<Void> send(ServerWebExchange exchange, Response response) {
        ServerHttpResponse out = exchange.getResponse();
        if (ErrorPages.replaces(response, new WebFluxRequest(exchange))) {
            ErrorPages.headersOf(response).forEach(header -> out.getHeaders().set(header.name(), header.value()));
            exchange.getAttributes().put(RequestFilter.ERROR_PAGE, new ResponseStatusException(
                    HttpStatusCode.valueOf(response.status()), ErrorPages.messageOf(response)));
            return Mono.empty();
        }
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        seen.addAll(List.of("Set-Cookie", "Vary"));
        response.headers().stream().filter(header -> !header.name().startsWith("Nebis-")).forEach(header -> {
            if (seen.add(header.name())) {
                out.getHeaders().set(header.name(), header.value());
            } else {
                out.getHeaders().add(header.name(), header.value());
            }
        });
        out.setStatusCode(HttpStatusCode.valueOf(response.status()));
        return sendBody(out, response.body());
    }

    static Mono<Void> sendBody(ServerHttpResponse out, byte[] body) {
        if (body.length == 0) {
            return Mono.empty();
        }
        out.getHeaders().setContentLength(body.length);
        return out.writeWith(Mono.fromSupplier(() -> out.bufferFactory().wrap(body)));
    }
}
