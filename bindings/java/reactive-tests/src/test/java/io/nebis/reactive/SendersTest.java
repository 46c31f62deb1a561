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
    private static final String V3 = "defaults=0.3";
    private static final String V4 = "defaults=0.4";
    private static final String[] NO_CACHE = Stream.of("order3", "order4", "known3", "known4")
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
        @PostMapping("/v3/content")
        @Idempotent(window = "60s", settings = V3)
        public Mono<String> content3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/public")
        @Idempotent(window = "60s", scope = "public", settings = V3)
        public Mono<String> shared3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/order")
        @Idempotent(bizType = "order3", keyExpression = "#body['order']", settings = V3)
        public Mono<String> order3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/keyed")
        @Idempotent(keyFromHeader = KEY, settings = V3)
        public Mono<String> keyed3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/known")
        @Idempotent(bizType = "known3", keyFromHeader = KEY, settings = V3)
        public Mono<String> known3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/content")
        @Idempotent(settings = {V4, "duplicate-handler=wait", "on-finished=replay"})
        public Mono<String> content4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/public")
        @Idempotent(window = "60s", scope = "public", settings = V4)
        public Mono<String> shared4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/order")
        @Idempotent(bizType = "order4", keyExpression = "#body['order']", settings = V4)
        public Mono<String> order4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/keyed")
        @Idempotent(keyFromHeader = KEY, settings = V4)
        public Mono<String> keyed4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/known")
        @Idempotent(bizType = "known4", keyFromHeader = KEY, settings = V4)
        public Mono<String> known4(@RequestBody Map<String, String> body) {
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
