// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Runs the cases that every HTTP entry point passes, on Spring MVC. */
class SendersTest {
    private static final String KEY = "Idempotency-Key";
    private static final String V3 = "defaults=0.3";
    private static final String V4 = "defaults=0.4";
    private static final String[] NO_CACHE = Stream.of("order3", "order4", "known3", "known4")
            .map(name -> "nebis.idempotent.operations." + name + ".local-cache-millis=0").toArray(String[]::new);

    static class Login implements Filter {
        @Override
        public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
                throws IOException, ServletException {
            chain.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {
                @Override
                public Principal getUserPrincipal() {
                    String name = getHeader("X-Login");
                    return name == null ? null : () -> name;
                }
            }, response);
        }
    }

    @RestController
    static class Routes {
        @PostMapping("/v3/content")
        @Idempotent(window = "60s", settings = V3)
        public String content3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/public")
        @Idempotent(window = "60s", scope = "public", settings = V3)
        public String shared3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/order")
        @Idempotent(bizType = "order3", keyExpression = "#body['order']", settings = V3)
        public String order3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/keyed")
        @Idempotent(keyFromHeader = KEY, settings = V3)
        public String keyed3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v3/known")
        @Idempotent(bizType = "known3", keyFromHeader = KEY, settings = V3)
        public String known3(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/content")
        @Idempotent(settings = {V4, "duplicate-handler=wait", "on-finished=replay"})
        public String content4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/public")
        @Idempotent(window = "60s", scope = "public", settings = V4)
        public String shared4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/order")
        @Idempotent(bizType = "order4", keyExpression = "#body['order']", settings = V4)
        public String order4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/keyed")
        @Idempotent(keyFromHeader = KEY, settings = V4)
        public String keyed4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/v4/known")
        @Idempotent(bizType = "known4", keyFromHeader = KEY, settings = V4)
        public String known4(@RequestBody Map<String, String> body) {
            return run(body);
        }

        private static String run(Map<String, String> body) {
            if (body.containsValue("slow")) {
                LockSupport.parkNanos(Duration.ofMillis(300).toNanos());
            }
            return App.unique();
        }
    }

    @Test
    void passesTheCommonCases() throws IOException, InterruptedException {
        String[] properties = Stream.concat(Stream.of(App.NEW_DEFAULTS, App.EXTERNAL), Stream.of(NO_CACHE))
                .toArray(String[]::new);
        try (App app = App.start(List.of(Routes.class, Login.class), properties)) {
            String port = app.context().getEnvironment().getProperty("local.server.port");
            Process cases = new ProcessBuilder("../../../tests/bindings/sender_cases.py", port)
                    .redirectErrorStream(true).start();
            String output = new String(cases.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(cases.waitFor()).as(output).isZero();
        }
    }
}
