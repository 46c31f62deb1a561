// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** What the client of an unfinished request gets, despite a catch-all exception handler. */
class WebFluxStepsTest {
    static class Bank {
        @IdempotentStep(value = "charge", effects = "external")
        public Mono<String> charge() {
            return Mono.just("paid");
        }

        @Idempotent(bizType = "book", effects = "external", keyFromHeader = "Idempotency-Key", scope = "public")
        public Mono<String> book() {
            return Mono.just("booked");
        }
    }

    @RestController
    @Import({Bank.class, WithHandler.class, Orders.class, Refusing.class})
    static class Checkout {
        @Autowired
        private Bank bank;

        @PostMapping("/steps")
        @Idempotent(bizType = "steps", keyFromHeader = "Idempotency-Key", steps = "charge")
        public Mono<String> checkout(@RequestBody boolean catches) {
            return bank.charge().onErrorReturn(failure -> catches, "failed");
        }
    }

    @RestController
    static class WithHandler {
        @Autowired
        private Bank bank;

        @PostMapping("/enveloped")
        @Idempotent(bizType = "enveloped", keyFromHeader = "Idempotency-Key", steps = "charge")
        public Mono<String> checkout() {
            return bank.charge();
        }

        @PostMapping("/bookTwice")
        public Mono<String> bookTwice(@RequestBody boolean isOneCall) {
            return isOneCall ? bank.book().repeat(1).last() : bank.book().then(bank.book());
        }

        @ExceptionHandler(IdempotentException.class)
        ResponseEntity<String> refused(IdempotentException refusal) {
            return ResponseEntity.ok("envelope " + refusal.getProblem());
        }
    }

    static class Orders {
        @Autowired
        private Bank bank;

        @Idempotent(bizType = "refusable", keyFromHeader = "Idempotency-Key", scope = "public", steps = "charge")
        public Mono<String> place() {
            return bank.charge();
        }
    }

    @RestController
    static class Refusing {
        @Autowired
        private Orders orders;

        /** The status 0 leaves the answer to the handler. */
        @PostMapping("/refusing")
        public Mono<ResponseEntity<String>> order(@RequestBody int status) {
            return orders.place().map(ResponseEntity::ok).onErrorResume(failure -> status == 0
                    ? Mono.error(new ArithmeticException())
                    : Mono.just(ResponseEntity.status(status).body(status == 404 ? null : "own")));
        }

        @ExceptionHandler(ArithmeticException.class)
        ResponseEntity<String> failed() {
            return ResponseEntity.badRequest().body("own");
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 503", "400, 503", "404, 503", "500, 503", "202, 202", "429, 429"})
    void anOpenRequestIsNotRefused(String own, int sent) {
        String[] key = {"Idempotency-Key", App.unique()};
        App.bean(IdempotentRecords.class).failStep("refusable.charge", StepFault.AFTER);
        HttpResponse<String> first = App.post("/refusing", own, key);
        assertThat(first.statusCode()).isEqualTo(sent);
        assertThat(first.body()).contains(sent == 503 ? "problem:unfinished" : "own");
        assertThat(App.post("/refusing", own, key).body()).isEqualTo("paid");
    }

    @Test
    void theApplicationsHandlerWritesTheBodyButNotTheStatus() {
        App.bean(IdempotentRecords.class).failStep("enveloped.charge", StepFault.AFTER);
        HttpResponse<String> first = App.post("/enveloped", "", "Idempotency-Key", App.unique());
        assertThat(first.statusCode() + " " + first.body()).isEqualTo("503 envelope unfinished");
    }

    @Test
    void aSecondCallIsRefusedButASecondSubscriptionIsNot() {
        assertThat(App.post("/bookTwice", "false", "Idempotency-Key", App.unique()).body())
                .isEqualTo("envelope duplicate");
        assertThat(App.post("/bookTwice", "true", "Idempotency-Key", App.unique()).body()).isEqualTo("booked");
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "false"})
    void anInterruptedRequestAsksForARetry(String catches) {
        String[] key = {"Idempotency-Key", App.unique()};
        App.bean(IdempotentRecords.class).failStep("steps.charge", StepFault.AFTER);
        HttpResponse<String> first = App.post("/steps", catches, key);
        assertThat(first.statusCode() + " " + first.body()).startsWith("503").contains("problem:unfinished");
        assertThat(first.headers().firstValue("Retry-After")).isPresent();
        assertThat(App.post("/steps", catches, key).body()).isEqualTo("paid");
    }
}
