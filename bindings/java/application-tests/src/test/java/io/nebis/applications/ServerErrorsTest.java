// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentOutcomeResolver;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** A controller that turns its failure into a status has not said whether its effect has happened. */
class ServerErrorsTest {
    private static final String KEY = "Idempotency-Key";
    private static final Set<String> TRIED = ConcurrentHashMap.newKeySet();

    @RestController
    static class Payments {
        @PostMapping("/resolved")
        @Idempotent(bizType = "resolved", keyFromHeader = KEY, outcomeResolver = "bank")
        public ResponseEntity<String> resolved(@RequestParam("order") String order,
                @RequestParam("status") int status) {
            return failOnce(order, status);
        }

        @PostMapping("/unresolved")
        @Idempotent(bizType = "unresolved", keyFromHeader = KEY)
        public ResponseEntity<String> unresolved(@RequestParam("order") String order,
                @RequestParam("status") int status) {
            return failOnce(order, status);
        }

        private static ResponseEntity<String> failOnce(String order, int status) {
            return TRIED.add(order) ? ResponseEntity.status(status).body("failed") : ResponseEntity.ok("paid");
        }
    }

    @Component("bank")
    static class Bank implements IdempotentOutcomeResolver {
        @Override
        public Finding resolve(Question question) {
            return Finding.didNotHappen();
        }
    }

    @Test
    void aResolverDecidesAServerErrorButNoRefusal() {
        try (App app = App.start(List.of(Payments.class, Bank.class), "nebis.idempotent.effects=external",
                "nebis.idempotent.service=server-errors")) {
            assertThat(sendTwice(app, "/resolved", 500)).satisfiesExactly(
                    first -> assertThat(first).startsWith("503").contains("problem:unfinished"),
                    retry -> assertThat(retry).isEqualTo("200 paid"));
            assertThat(sendTwice(app, "/resolved", 503)).containsExactly("503 failed", "200 paid");
            assertThat(sendTwice(app, "/resolved", 402)).containsExactly("402 failed", "402 failed");
            assertThat(sendTwice(app, "/unresolved", 500)).containsExactly("500 failed", "500 failed");
        }
    }

    private static List<String> sendTwice(App app, String path, int status) {
        String order = UUID.randomUUID().toString();
        String target = path + "?order=" + order + "&status=" + status;
        return List.of(describe(app.post(target, "", KEY, order)), describe(app.post(target, "", KEY, order)));
    }

    private static String describe(HttpResponse<String> response) {
        return response.statusCode() + " " + response.body();
    }
}
