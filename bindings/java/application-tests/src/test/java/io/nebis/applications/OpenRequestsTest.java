// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** What a client is told while its request is open, whatever the application answers. */
class OpenRequestsTest {
    private static final AtomicInteger CHARGES = new AtomicInteger();
    private static volatile Runnable afterCharge;
    private static App app;

    private final String key = App.unique();

    record Envelope(int code) { }

    static class SoldOut extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @ResponseStatus(HttpStatus.PAYMENT_REQUIRED)
    static class PaymentFailed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    static class Bank {
        @IdempotentStep(value = "charge", effects = "external")
        public void charge() {
            CHARGES.incrementAndGet();
        }
    }

    static class Orders {
        @Autowired Bank bank;

        @Idempotent(bizType = "place", keyFromHeader = "Idempotency-Key", steps = "charge")
        public String place() {
            bank.charge();
            afterCharge.run();
            return "placed";
        }

        @Idempotent(bizType = "check", keyFromHeader = "Idempotency-Key", steps = "charge")
        public String checkAndPlace() {
            afterCharge.run();
            bank.charge();
            return "placed";
        }

        @Idempotent(bizType = "payOut", effects = "external", keyFromHeader = "Idempotency-Key")
        public String payOut() {
            afterCharge.run();
            return "paid";
        }
    }

    @RestController
    static class Web {
        @Autowired Orders orders;

        @PostMapping("/order")
        String order() {
            return orders.place();
        }

        @PostMapping("/checked")
        String checked() {
            return orders.checkAndPlace();
        }

        @PostMapping("/payout")
        String payOut() {
            return orders.payOut();
        }

        @PostMapping("/caught/{status}/{code}")
        ResponseEntity<Envelope> caught(@PathVariable int status, @PathVariable int code) {
            try {
                orders.place();
                return ResponseEntity.ok(new Envelope(0));
            } catch (RuntimeException failure) {
                return ResponseEntity.status(status).body(new Envelope(code));
            }
        }

        @PostMapping("/later")
        Callable<ResponseEntity<Envelope>> later() {
            ResponseEntity<Envelope> answer = caught(400, 0);
            return () -> answer;
        }

        @PostMapping("/twice")
        ResponseEntity<Envelope> twice() {
            caught(400, 0);
            return caught(400, 0);
        }

        @ExceptionHandler(SoldOut.class)
        ResponseEntity<String> soldOut() {
            return ResponseEntity.status(422).body("sold out");
        }
    }

    @BeforeAll
    static void start() {
        app = App.start(List.of(Bank.class, Orders.class, Web.class), "nebis.idempotent.scope=public",
                "nebis.idempotent.failure-expression=#result instanceof T(" + Envelope.class.getName()
                        + ") and #result.code != 0");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @BeforeEach
    void reset() {
        CHARGES.set(0);
    }

    private static void failOnce(RuntimeException failure) {
        afterCharge = () -> {
            afterCharge = () -> { };
            throw failure;
        };
    }

    private HttpResponse<String> post(String path) {
        return app.post(path, "{}", "Idempotency-Key", key);
    }

    private void assertUnfinishedAndThenPlaced(String path) {
        HttpResponse<String> first = post(path);
        assertThat(first.statusCode()).isEqualTo(503);
        assertThat(first.headers().firstValue("Retry-After")).isPresent();
        App.assertProblem("unfinished", first);
        assertThat(post(path).statusCode()).isEqualTo(200);
        assertThat(CHARGES).hasValue(1);
    }

    @Test
    void aTemporaryFailureBeforeTheFirstStepLeavesNothingOpen() {
        failOnce(new UncheckedIOException(new IOException("the stock service is down")));
        assertThat(post("/checked").statusCode()).isEqualTo(500);
        assertThat(post("/checked").statusCode()).isEqualTo(200);
        assertThat(CHARGES).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void noHandlerOrAnnotationRefusesAChargedOrder(int kind) {
        failOnce(List.of(new SoldOut(), new PaymentFailed(), new ResponseStatusException(HttpStatus.GONE)).get(kind));
        assertUnfinishedAndThenPlaced("/order");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/caught/400/0", "/caught/500/0", "/caught/200/7", "/later"})
    void noCatchBlockRefusesAChargedOrder(String path) {
        failOnce(new SoldOut());
        assertUnfinishedAndThenPlaced(path);
    }

    @ParameterizedTest
    @CsvSource({"401, 7", "408, 7", "429, 7", "202, 0", "303, 0", "502, 0"})
    void anAnswerAfterWhichAClientKeepsItsKeyStays(int status, int code) {
        failOnce(new SoldOut());
        HttpResponse<String> first = post("/caught/" + status + "/" + code);
        assertThat(first.statusCode() + first.body()).isEqualTo(status + "{\"code\":" + code + "}");
    }

    @Test
    void aRetryWithinTheRequestEndsIt() {
        failOnce(new SoldOut());
        assertThat(post("/twice").statusCode()).isEqualTo(200);
    }

    @Test
    void aRepeatInProgressIsNotRefused() {
        CompletableFuture<HttpResponse<String>> repeat = new CompletableFuture<>();
        afterCharge = () -> repeat.complete(post("/caught/400/0"));
        post("/order");
        assertThat(repeat.join().statusCode()).isEqualTo(409);
        App.assertProblem("in-progress", repeat.join());
    }

    @Test
    void anUnlistedExceptionOfAnExternalMethodShowsAsPending() {
        failOnce(new SoldOut());
        HttpResponse<String> first = post("/payout");
        assertThat(first.statusCode()).isEqualTo(409);
        App.assertProblem("outcome-unknown", first);
    }
}
