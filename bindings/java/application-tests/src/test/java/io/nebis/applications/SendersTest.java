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
    private static final String[] NO_CACHE = Stream.of("sendersOrder", "sendersKnown")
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
        @PostMapping("/content")
        @Idempotent(settings = {"duplicate-handler=wait", "on-finished=replay"})
        public String content(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/public")
        @Idempotent(window = "60s", scope = "public")
        public String shared(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/order")
        @Idempotent(bizType = "sendersOrder", keyExpression = "#body['order']", scope = "caller")
        public String order(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/keyed")
        @Idempotent(keyFromHeader = KEY)
        public String keyed(@RequestBody Map<String, String> body) {
            return run(body);
        }

        @PostMapping("/known")
        @Idempotent(bizType = "sendersKnown", keyFromHeader = KEY)
        public String known(@RequestBody Map<String, String> body) {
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
        String[] properties = Stream.concat(Stream.of(App.EXTERNAL), Stream.of(NO_CACHE)).toArray(String[]::new);
        try (App app = App.start(List.of(Routes.class, Login.class), properties)) {
            String port = app.context().getEnvironment().getProperty("local.server.port");
            Process cases = new ProcessBuilder("../../../tests/bindings/sender_cases.py", port)
                    .redirectErrorStream(true).start();
            String output = new String(cases.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(cases.waitFor()).as(output).isZero();
        }
    }
}
