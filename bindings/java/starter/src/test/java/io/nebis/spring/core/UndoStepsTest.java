// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static io.nebis.spring.core.ScriptedSteps.EFFECTS;
import static io.nebis.spring.core.ScriptedSteps.failOnce;
import static io.nebis.spring.core.ScriptedSteps.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.StepFault;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** Steps that undo others, and failed requests whose effects stand. */
class UndoStepsTest {
    private static StepApplication application;
    private static Steps steps;
    private static Shop shop;
    private static volatile Supplier<String> body;

    static class Steps {
        @IdempotentStep(value = "reserve", effects = "external")
        public void reserve() {
            run("reserve");
        }

        @IdempotentStep(value = "charge", effects = "external", failureExpression = "#result == 'no'")
        public String charge() {
            return run("charge");
        }

        @IdempotentStep(value = "ship", effects = "external", stays = true)
        public String ship() {
            return run("ship");
        }

        @IdempotentStep(value = "refund", effects = "external", undoes = {"charge", "book"},
                finalExceptions = ScriptedSteps.Declined.class)
        public String refund() {
            return run("refund");
        }

        @IdempotentStep(value = "release", effects = "external", undoes = "reserve")
        public void release() {
            run("release");
        }

        @IdempotentStep(value = "book", effects = "external", item = "#seat")
        public Mono<String> book(int seat) {
            return Mono.fromSupplier(() -> run("book " + seat));
        }

        @IdempotentStep(value = "cancel", effects = "external", item = "#seat", undoes = "book")
        public Mono<String> cancel(int seat) {
            return Mono.fromSupplier(() -> run("cancel " + seat));
        }
    }

    @RestController
    static class Shop {
        @PostMapping("/checkout")
        @Idempotent(bizType = "checkout", keyExpression = "#order", scope = "public",
                steps = {"reserve", "charge", "ship", "refund", "release"}, failureExpression = "#result == 'no'")
        public String checkout(@RequestBody String order) {
            return body.get();
        }

        @ExceptionHandler(ScriptedSteps.Declined.class)
        public ResponseEntity<String> declined() {
            return ResponseEntity.badRequest().body("declined");
        }

        @Idempotent(bizType = "trip", keyExpression = "#order", scope = "public", steps = {"book", "cancel"})
        public Mono<String> trip(String order, Mono<String> work) {
            return work;
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) {
        application = StepApplication.startWith(folder,
                List.of("nebis.idempotent.failure-expression=#result == 'no'"), Steps.class, Shop.class);
        steps = application.context().getBean(Steps.class);
        shop = application.context().getBean(Shop.class);
    }

    @AfterAll
    static void stop() {
        application.context().close();
    }

    @BeforeEach
    void reset() {
        ScriptedSteps.reset();
        body = () -> {
            steps.reserve();
            steps.charge();
            try {
                return steps.ship();
            } catch (NotExecutedException notShipped) {
                try {
                    steps.refund();
                } finally {
                    steps.release();
                }
                throw notShipped;
            }
        };
    }

    private static HttpResponse<String> post(String order) {
        return application.post("/checkout", order, "Accept", "*/*");
    }

    private static String standing(String order) throws Exception {
        return application.records("list --standing --json --contains " + order);
    }

    @Test
    void aFailedRefundIsRepeatedAfterItsFinallyBlock() throws Exception {
        failOnce("ship", new NotExecutedException("no shipper"));
        failOnce("refund", new NotExecutedException("no bank"));
        assertThat(post("finally").statusCode()).isEqualTo(503);
        assertThat(post("finally").statusCode()).isEqualTo(422);
        assertThat(EFFECTS).containsExactly("reserve", "charge", "release", "refund");
        assertThat(standing("finally")).doesNotContain("finally");
    }

    @ParameterizedTest
    @ValueSource(strings = {"thrown", "returned"})
    void aRefusedRefundStopsTheRequest(String order) {
        failOnce("ship", new NotExecutedException("no shipper"));
        failOnce("refund", new ScriptedSteps.Declined("too late"));
        if (order.equals("returned")) {
            ScriptedSteps.NEXT_RUN.put("refund", () -> "no");
        }
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(post(order).body()).contains("stopped", "'refund' was refused");
        }
        assertThat(EFFECTS).containsExactly("reserve", "charge", "release");
    }

    @Test
    void aRequestContinuesOnceItsBugIsFixed() {
        AtomicBoolean fixed = new AtomicBoolean();
        failOnce("reserve", new NotExecutedException("closed"));
        body = () -> {
            assertThatThrownBy(steps::reserve).isInstanceOf(NotExecutedException.class);
            steps.charge();
            Objects.requireNonNull(fixed.get() ? "address" : null);
            return steps.ship();
        };
        for (int attempt = 0; attempt < 3; attempt++) {
            assertThat(post("bug").statusCode()).isEqualTo(503);
        }
        fixed.set(true);
        assertThat(post("bug").body()).isEqualTo("ship");
        assertThat(EFFECTS).containsExactly("charge", "ship");
    }

    @Test
    void aReturnedFailureIsListedUnlessTheCardWasDeclined() throws Exception {
        body = () -> {
            steps.ship();
            steps.charge();
            return "no";
        };
        assertThat(post("kept").body()).isEqualTo("no");
        assertThat(post("kept").headers().map()).doesNotContainKey("Nebis-Returned-Failure");
        assertThat(standing("kept")).contains("\"charge\"").doesNotContain("\"ship\"");
        ScriptedSteps.NEXT_RUN.put("charge", () -> "no");
        assertThat(post("declined").body()).isEqualTo("no");
        assertThat(standing("declined")).doesNotContain("declined");
    }

    @Test
    void anUndoneRequestEndsAlthoughItsRetryMissesTheError() {
        application.context().getBean(IdempotentRecords.class).failStep("checkout.refund", StepFault.AFTER);
        body = () -> steps.charge() + steps.refund();
        assertThat(post("passed").statusCode()).isEqualTo(503);
        body = () -> steps.charge() + steps.ship();
        assertThat(post("passed").statusCode()).isEqualTo(422);
        assertThat(post("passed").body()).contains("its steps were undone");
        assertThat(EFFECTS).containsExactly("charge", "refund");
    }

    @Test
    void aMonoUndoesByItem() throws Exception {
        Mono<String> work = steps.book(1).then(steps.book(2)).then(steps.book(3))
                .then(steps.cancel(1).onErrorComplete()).then(steps.cancel(2))
                .then(Mono.error(() -> new RejectedException("no hotel")));
        failOnce("cancel 1", new NotExecutedException("closed"));
        assertThatThrownBy(() -> shop.trip("seats", work).block()).isInstanceOf(IdempotentException.class);
        assertThat(standing("seats")).doesNotContain("seats");
        assertProblem("rejected", () -> shop.trip("seats", work).block());
        assertThat(EFFECTS).containsExactly("book 1", "book 2", "book 3", "cancel 2", "cancel 1");
        assertThat(standing("seats")).contains("\"count\":1", "\"item\":\"3\"");
    }
}
