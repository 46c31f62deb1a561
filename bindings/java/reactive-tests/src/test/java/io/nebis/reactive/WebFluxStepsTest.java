// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import java.net.http.HttpResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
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
    }

    @RestController
    @Import(Bank.class)
    static class Checkout {
        @Autowired
        private Bank bank;

        @PostMapping("/steps")
        @Idempotent(bizType = "steps", keyFromHeader = "Idempotency-Key", steps = "charge", settings = "defaults=0.5")
        public Mono<String> checkout(@RequestBody boolean catches) {
            return bank.charge().onErrorReturn(failure -> catches, "failed");
        }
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
