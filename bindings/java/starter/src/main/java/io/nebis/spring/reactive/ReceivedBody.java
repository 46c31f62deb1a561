// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.engine.Request;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.core.ResolvableType;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.codec.FormHttpMessageReader;
import org.springframework.http.codec.HttpMessageReader;
import org.springframework.http.codec.multipart.FilePart;
import org.springframework.http.codec.multipart.Part;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.util.MultiValueMap;
import org.springframework.util.StringUtils;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.ServerWebExchangeDecorator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * What a WebFlux client sent.
 *
 * @param exchange the exchange for the application, which can still read the body
 * @param content the bytes to hash; null if the body is too large or was consumed before
 */
record ReceivedBody(ServerWebExchange exchange, String contentType, byte[] content) {
    private static final int MAX_BODY_BYTES = 16 << 20;
    private static final String FORM = MediaType.APPLICATION_FORM_URLENCODED_VALUE;
    /** Spring Security masks this token differently on each page. */
    private static final String CSRF_FIELD = "_csrf=";
    private static final ResolvableType FIELDS =
            ResolvableType.forClassWithGenerics(MultiValueMap.class, String.class, String.class);

    static ReceivedBody unread(ServerWebExchange exchange) {
        return new ReceivedBody(exchange, null, null);
    }

    /** Reads the body, and then calls the handler. A method that {@code takesBody} parses an upload itself. */
    static Mono<Void> read(ServerWebExchange exchange, boolean takesBody, List<HttpMessageReader<?>> readers,
                           Function<ReceivedBody, Mono<Void>> handler) {
        String type = exchange.getRequest().getHeaders().getFirst(HttpHeaders.CONTENT_TYPE);
        if (StringUtils.startsWithIgnoreCase(type, "multipart/")) {
            return (takesBody ? Mono.just(unread(exchange)) : ofParts(exchange)).flatMap(handler);
        }
        boolean form = StringUtils.startsWithIgnoreCase(type, FORM);
        return Messages.gather(exchange.getRequest().getBody(), MAX_BODY_BYTES).<Void>switchOnFirst((first, all) -> {
            byte[] body = first.get();
            if (body == null && !(first.getThrowable() instanceof IllegalStateException)) {
                return Mono.error(first.getThrowable());
            }
            if (body == null || body.length == 0 && announcesBody(exchange.getRequest().getHeaders())) {
                // A filter has consumed the body, but the exchange keeps a form's fields.
                return (form ? ofParsedForm(exchange) : Mono.just(unread(exchange))).flatMap(handler);
            }
            if (body.length > MAX_BODY_BYTES) {
                return handler.apply(unread(withBody(exchange, all, form ? readers : List.of())));
            }
            ServerWebExchange again =
                    withBody(exchange, body.length == 0 ? Flux.empty() : Flux.just(body), form ? readers : List.of());
            return handler.apply(!form ? new ReceivedBody(again, type, body)
                    : ofFields(again, Arrays.stream(new String(body, StandardCharsets.ISO_8859_1).split("&"))));
        }).then();
    }

    /** See {@link io.nebis.spring.web.ControllerExchange#received}. */
    Request toHash(String extraParameter) {
        ServerHttpRequest request = exchange.getRequest();
        return content == null ? null : new Request().method(request.getMethod().name())
                .path(request.getPath().pathWithinApplication().value())
                .query(Objects.toString(request.getURI().getRawQuery(), "") + "&" + extraParameter)
                .contentType(content.length == 0 ? null : contentType).body(content);
    }

    private static boolean announcesBody(HttpHeaders headers) {
        return headers.getContentLength() > 0 || headers.getFirst(HttpHeaders.TRANSFER_ENCODING) != null;
    }

    private static Mono<ReceivedBody> ofParsedForm(ServerWebExchange exchange) {
        return exchange.getFormData().filter(form -> !form.isEmpty())
                .map(form -> ofFields(exchange, form.keySet().stream()
                        .flatMap(name -> form.get(name).stream().map(value -> field(name, value)))))
                .defaultIfEmpty(unread(exchange));
    }

    /** The boundary differs between retries, so the parts are hashed. Spring keeps large ones in files. */
    private static Mono<ReceivedBody> ofParts(ServerWebExchange exchange) {
        return exchange.getMultipartData().flatMapIterable(Map::values).flatMapIterable(parts -> parts)
                .concatMap(ReceivedBody::describe).collectList()
                .map(fields -> fields.isEmpty() ? unread(exchange) : ofFields(exchange, fields.stream()));
    }

    private static Mono<String> describe(Part part) {
        String file = part instanceof FilePart upload ? upload.filename() + "\0" + part.headers().getContentType() : "";
        return Mono.fromCallable(() -> MessageDigest.getInstance("SHA-256"))
                .flatMap(digest -> part.content().map(Messages::take).collect(() -> digest, MessageDigest::update))
                .map(digest -> field(part.name(), file + "\0" + HexFormat.of().formatHex(digest.digest())));
    }

    private static ReceivedBody ofFields(ServerWebExchange exchange, Stream<String> fields) {
        return new ReceivedBody(exchange, FORM, fields.filter(field -> !field.startsWith(CSRF_FIELD))
                .collect(Collectors.joining("&")).getBytes(StandardCharsets.ISO_8859_1));
    }

    private static String field(String name, String value) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8) + "="
                + URLEncoder.encode(Objects.toString(value, ""), StandardCharsets.UTF_8);
    }

    /** The exchange would parse a form from the original request, which is now empty. */
    private static ServerWebExchange withBody(ServerWebExchange exchange, Flux<byte[]> body,
                                              List<HttpMessageReader<?>> formReaders) {
        ServerHttpRequest request = new ServerHttpRequestDecorator(exchange.getRequest()) {
            @Override
            public Flux<DataBuffer> getBody() {
                return body.map(DefaultDataBufferFactory.sharedInstance::wrap);
            }
        };
        Mono<MultiValueMap<String, String>> fields = Flux.fromIterable(formReaders).ofType(FormHttpMessageReader.class)
                .next().flatMap(reader -> reader.readMono(FIELDS, request, Map.of()))
                .switchIfEmpty(exchange.getFormData()).cache();
        return new ServerWebExchangeDecorator(exchange.mutate().request(request).build()) {
            @Override
            public Mono<MultiValueMap<String, String>> getFormData() {
                return fields;
            }
        };
    }
}
