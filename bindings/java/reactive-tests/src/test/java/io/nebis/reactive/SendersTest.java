// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatchers;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Mono;

/** Runs the cases that every HTTP entry point passes, on WebFlux. */
class SendersTest {
    private static final String KEY = "Idempotency-Key";
    private static final String[] NO_CACHE = Stream.of("sendersOrder", "sendersKnown")
            .map(name -> "nebis.idempotent.operations." + name + ".local-cache-millis=0").toArray(String[]::new);

    static class Login {
        @Bean
        SecurityWebFilterChain noSecurity(ServerHttpSecurity http) {
            return http.securityMatcher(ServerWebExchangeMatchers.pathMatchers("/unused")).build();
        }

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        WebFilter loginFromHeader() {
            return (exchange, chain) -> {
                String name = exchange.getRequest().getHeaders().getFirst("X-Login");
                Principal user = () -> name;
                return chain.filter(name == null ? exchange : exchange.mutate().principal(Mono.just(user)).build());
            };
        }
    }

    @RestController
    static class Routes {
        @PostMapping("/content")
        @Idempotent(settings = {"duplicate-handler=wait", "on-finished=replay"})
        public Mono<String> content(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/public")
        @Idempotent(window = "60s", scope = "public")
        public Mono<String> shared(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/order")
        @Idempotent(bizType = "sendersOrder", keyExpression = "#body['order']", scope = "caller")
        public Mono<String> order(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/keyed")
        @Idempotent(keyFromHeader = KEY)
        public Mono<String> keyed(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/known")
        @Idempotent(bizType = "sendersKnown", keyFromHeader = KEY)
        public Mono<String> known(@RequestBody Map<String, String> body) {
            return run(body);
        }

        private static Mono<String> run(Map<String, String> body) {
            return Mono.delay(Duration.ofMillis(body.containsValue("slow") ? 300 : 0)).map(tick -> App.unique());
        }
    }

    @Test
    void passesTheCommonCases() throws IOException, InterruptedException {
        try (var context = App.builder(Routes.class, Login.class).properties(App.MEMORY).properties(NO_CACHE)
                .properties("nebis.idempotent.effects=external").run()) {
            String port = context.getEnvironment().getProperty("local.server.port");
            Process cases = new ProcessBuilder("../../../tests/bindings/sender_cases.py", port)
                    .redirectErrorStream(true).start();
            String output = new String(cases.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(cases.waitFor()).as(output).isZero();
        }
    }
}
