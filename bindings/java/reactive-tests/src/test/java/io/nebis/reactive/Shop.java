// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import io.nebis.spring.Idempotent;
import jakarta.validation.Valid;
import jakarta.validation.constraints.AssertTrue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.multipart.FilePart;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestPart;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@RestController
class Shop {
    record Order(String id, int count) { }

    /** Its name is valid until it has been used. */
    record Signup(String id) {
        @AssertTrue
        public boolean isUnused() {
            return Work.runsOf(id) == 0;
        }
    }

    @Autowired
    private Payments payments;

    @PostMapping("/orders")
    @Idempotent(effects = "database", window = "1h", failureExpression = "none")
    public Mono<ResponseEntity<String>> order(@RequestBody Mono<Order> order, ServerWebExchange exchange) {
        exchange.getResponse().getHeaders().add("X-Receipt", App.unique());
        return order.flatMap(one -> Work.run(one.id()))
                .map(value -> ResponseEntity.status(201).header("Set-Cookie", "token=secret").body(value));
    }

    @PostMapping("/plain")
    @Idempotent(window = "1h")
    @ResponseStatus(HttpStatus.CREATED)
    public List<String> plain(@RequestBody Order order, ServerHttpResponse response) {
        response.getHeaders().add("X-Receipt", App.unique());
        response.getHeaders().add("Set-Cookie", "token=secret");
        return List.of(Work.run(order.id()).block());
    }

    @PostMapping("/service")
    @Transactional
    public Mono<String> service(@RequestBody Order order) {
        return payments.pay(order.id());
    }

    @PostMapping("/wait")
    public Mono<String> waiting(@RequestBody Order order) {
        return payments.payOrWait(order.id());
    }

    @PostMapping("/form")
    @Idempotent(window = "1h")
    public Mono<Order> form(Order order) {
        return Work.run(order.id()).map(value -> new Order(value, order.count()));
    }

    @PostMapping("/upload")
    @Idempotent(window = "1h")
    public Mono<String> upload(@RequestPart FilePart file) {
        return size(file.content());
    }

    @PostMapping("/raw")
    @Idempotent(window = "1h")
    public Mono<Void> raw(ServerWebExchange exchange) {
        ServerHttpResponse response = exchange.getResponse();
        return response.writeWith(size(exchange.getRequest().getBody())
                .map(text -> response.bufferFactory().wrap(text.getBytes(StandardCharsets.UTF_8))));
    }

    @PostMapping("/bare")
    @Idempotent(effects = "external")
    public Mono<String> bare(@RequestBody Order order) {
        return Work.run(order.id());
    }

    @PostMapping("/click")
    @Idempotent(window = "5s", settings = {"lock-expire-millis=4s", "budget-millis=1s"})
    public Mono<String> click(@RequestBody Order order) {
        return Work.run(order.id());
    }

    @PostMapping("/guarded")
    @PreAuthorize("authentication.name == 'ann'")
    @Idempotent(effects = "database", window = "1h", keyExpression = "#order.id", scope = "public",
            failureExpression = "none")
    public Mono<String> guarded(@RequestBody Order order) {
        return Work.run(order.id());
    }

    @PostMapping("/resolved")
    @Idempotent(bizType = "resolved", effects = "external", keyExpression = "#order.id", outcomeResolver = "bank",
            scope = "caller")
    public Mono<String> resolved(@RequestBody Order order) {
        return Work.run(order.id());
    }

    @PostMapping("/signup")
    @Idempotent(effects = "external", keyFromHeader = "Idempotency-Key")
    public Mono<String> signUp(@RequestBody @Valid Signup signup) {
        return Work.run(signup.id());
    }

    @PostMapping("/plain-signup")
    @ResponseStatus(HttpStatus.CREATED)
    @Idempotent(effects = "external", keyFromHeader = "Idempotency-Key")
    public String signUpPlainly(@RequestBody @Valid Signup signup) {
        return Work.run(signup.id()).block();
    }

    private static Mono<String> size(Flux<DataBuffer> content) {
        return content.reduce(0, (size, buffer) -> {
            int more = buffer.readableByteCount();
            DataBufferUtils.release(buffer);
            return size + more;
        }).map(size -> size + " " + App.unique());
    }
}
