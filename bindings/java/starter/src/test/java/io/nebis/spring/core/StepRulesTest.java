// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static io.nebis.spring.core.ScriptedSteps.EFFECTS;
import static io.nebis.spring.core.ScriptedSteps.NEXT_RUN;
import static io.nebis.spring.core.ScriptedSteps.failOnce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.StepFault;
import io.nebis.spring.core.ScriptedSteps.Closed;
import io.nebis.spring.core.ScriptedSteps.Declined;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.server.ServerWebInputException;
import reactor.core.publisher.Mono;

/** Requests with steps that branch, catch and undo. */
class StepRulesTest {
    private static StepApplication application;
    private static ScriptedSteps steps;
    private static Shop shop;
    private static IdempotentRecords records;
    private static volatile Supplier<String> body;

    @RestController
    static class Shop {
        @PostMapping("/checkout")
        @Idempotent(bizType = "checkout", keyExpression = "#order", scope = "public",
                steps = {"reserve", "charge", "backup", "undo", "mail", "id", "pack", "insert", "tiers"})
        public String checkout(@RequestBody String order) {
            return body.get();
        }

        @Idempotent(bizType = "deliver", keyExpression = "#order", scope = "public", steps = "ship")
        public Mono<String> deliver(String order, Mono<String> work) {
            return work;
        }

        @PostMapping("/careful")
        @Idempotent(bizType = "careful", keyExpression = "#order", scope = "public", steps = {"reserve", "charge"})
        public ResponseEntity<String> careful(@RequestBody String order) {
            try {
                return ResponseEntity.ok(body.get());
            } catch (RuntimeException e) {
                return ResponseEntity.status(503).body("try again");
            }
        }

        @KafkaListener(topics = "orders")
        @Idempotent(bizType = "consume", keyExpression = "#order", steps = {"reserve", "charge"})
        public void consume(String order) {
            body.get();
        }

        @ExceptionHandler
        ResponseEntity<String> closed(Closed failure) {
            return ResponseEntity.status(423).body("closed");
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) {
        application = StepApplication.start(folder, List.of(), Shop.class);
        steps = application.context().getBean(ScriptedSteps.class);
        shop = application.context().getBean(Shop.class);
        records = application.context().getBean(IdempotentRecords.class);
    }

    @AfterAll
    static void stop() {
        application.context().close();
    }

    @BeforeEach
    void reset() {
        records.clear();
        ScriptedSteps.reset();
    }

    private static String checkout() {
        return shop.checkout("order");
    }

    private static void interruptAfter(String step) {
        records.failStep("checkout." + step, StepFault.AFTER);
        assertThatThrownBy(StepRulesTest::checkout).hasMessageContaining("a test has interrupted");
    }

    private static String orElse(Supplier<String> step, Function<RuntimeException, String> fallback) {
        try {
            return step.get();
        } catch (RuntimeException e) {
            return fallback.apply(e);
        }
    }

    private static HttpResponse<String> assertResponse(int status, String text) {
        HttpResponse<String> response = application.post("/checkout", "order", "Accept", "*/*");
        assertThat(response.statusCode() + " " + response.body()).startsWith(status + " ").contains(text);
        return response;
    }

    private static void settleCharge(String outcome) throws Exception {
        Matcher id = Pattern.compile("\"(?:trace_)?id\": ?\"(.*?)\"")
                .matcher(application.records("list --operation checkout.charge --json"));
        assertThat(id.find()).isTrue();
        application.records("settle " + id.group(1) + " " + outcome + " --yes --reason test");
    }

    @Test
    void aRefundAndRethrowEndsTheRequest() {
        body = () -> steps.reserve() + orElse(() -> steps.charge(1), failure -> {
            steps.undo();
            throw new IllegalStateException("cancelled", failure);
        });
        failOnce("charge", new NotExecutedException("down"));
        assertThatThrownBy(StepRulesTest::checkout).hasMessage("cancelled");
        body = () -> "ran again";
        assertThatThrownBy(StepRulesTest::checkout).hasMessage("cancelled");
        assertThat(EFFECTS).containsExactly("reserve", "undo");
    }

    @Test
    void aCaughtFailureIsReplayedWithItsTypeAndFields() {
        assertThat(replayOf(new Closed(3)).hours).isEqualTo(3);
        assertThat(replayOf(new NotExecutedException("down")).getProblem()).isEqualTo("not-executed");
        assertThat(replayOf(new ServerWebInputException("bad")).getReason()).isEqualTo("bad");
        assertThat(replayOf(new HttpServerErrorException(HttpStatus.BAD_GATEWAY)).getStatusCode().value())
                .isEqualTo(502);
    }

    @SuppressWarnings("unchecked")
    private <T extends RuntimeException> T replayOf(T original) {
        reset();
        List<RuntimeException> caught = new ArrayList<>();
        body = () -> orElse(() -> steps.charge(1), failure -> {
            caught.add(failure);
            return steps.backup(1, System.nanoTime());
        });
        failOnce("charge", original);
        interruptAfter("backup");
        assertThat(checkout()).isEqualTo("backup");
        assertThat(EFFECTS).containsExactly("backup");
        assertThat(caught.get(1)).hasSameClassAs(original).hasMessage(original.getMessage());
        return (T) caught.get(1);
    }

    @Test
    void nothingStartsOrEndsWhileAStepIsUnknown() throws Exception {
        body = () -> orElse(() -> steps.charge(1), e -> orElse(() -> steps.backup(1, 0), again -> "x".repeat(300_000)));
        failOnce("charge", new IllegalStateException("timed out"));
        assertResponse(409, "problem:outcome-unknown");
        assertResponse(409, "problem:outcome-unknown");
        assertThatThrownBy(() -> settleCharge("--happened --body ch_81")).hasMessageContaining("is not JSON");
        settleCharge("--happened --body [81]");
        assertResponse(409, "problem:stopped");
        settleCharge("--happened --body \"ch_81\"");
        assertResponse(200, "ch_81");
        assertThat(EFFECTS).isEmpty();
    }

    @Test
    void aListenerDoesNotReturnFromAnUnfinishedRequest() {
        body = () -> orElse(steps::reserve, failure -> "failed");
        records.failStep("consume.reserve", StepFault.AFTER);
        assertProblem("unfinished", () -> shop.consume("order"));
        body = () -> {
            IdempotentContext.current().markNotExecuted();
            return steps.reserve();
        };
        assertProblem("unfinished", () -> shop.consume("order"));
    }

    @ParameterizedTest
    @CsvSource({"--refused, Declined", "--refused --exception-type Closed, Closed"})
    void aSettledRefusalHasATypeThatTheStepLists(String outcome, String expected) throws Exception {
        body = () -> orElse(() -> steps.charge(1), failure -> steps.undo() + failure.getClass());
        failOnce("charge", new IllegalStateException("timed out"));
        assertResponse(409, "problem:outcome-unknown");
        assertThatThrownBy(() -> settleCharge("--refused --exception-type java.lang.IllegalStateException"))
                .hasMessageContaining("neither lists nor declares");
        settleCharge(outcome);
        assertResponse(200, expected);
    }

    @Test
    void aRetryThatDiffersIsStopped() {
        body = () -> steps.charge(100);
        interruptAfter("charge");
        for (Supplier<String> other : List.<Supplier<String>>of(() -> "ordered", () -> steps.charge(120),
                () -> steps.backup(100, 0))) {
            body = other;
            assertResponse(409, "problem:stopped");
        }
        body = () -> steps.charge(100);
        assertResponse(200, "charge");
        assertThat(EFFECTS).containsExactly("charge");
    }

    @Test
    void aReplayRestoresGeneratedIds() {
        body = () -> {
            ScriptedSteps.Order order = new ScriptedSteps.Order();
            order.parts.add(new ScriptedSteps.Order());
            Map<String, Object> keys = new HashMap<>();
            steps.insert(order, keys);
            return steps.charge(order) + order.id + order.parts.get(0).id + keys;
        };
        interruptAfter("charge");
        assertThat(checkout()).isEqualTo("charge78{id=9}");
        assertThat(EFFECTS).containsExactly("insert", "charge");
    }

    @Test
    void aResponseThatAsksForARetryDoesNotEndTheRequest() {
        body = () -> steps.reserve() + steps.charge(1);
        for (String step : List.of("reserve", "charge")) {
            failOnce(step, new NotExecutedException("down"));
            assertThat(application.post("/careful", "order", "Accept", "*/*").statusCode()).isEqualTo(503);
        }
        assertThat(application.post("/careful", "order", "Accept", "*/*").body()).isEqualTo("reservecharge");
        assertThat(EFFECTS).containsExactly("reserve", "charge");
    }

    @Test
    void noHandlerReportsAFailureWhileAStepIsUnknown() {
        body = () -> orElse(() -> steps.charge(1), failure -> {
            throw new Closed(1);
        });
        failOnce("charge", new IllegalStateException("timed out"));
        assertResponse(409, "problem:outcome-unknown");
    }

    @Test
    void anEqualExceptionIsNoRethrow() {
        body = () -> orElse(() -> steps.charge(1), failure -> {
            steps.backup(1, 0);
            throw new NotExecutedException("down");
        });
        failOnce("charge", new NotExecutedException("down"));
        assertResponse(503, "problem:unfinished");
    }

    @Test
    void aSortedMapIsNotReplayedInAnotherOrder() {
        body = () -> steps.reserve() + steps.charge(steps.tiers().firstKey());
        interruptAfter("tiers");
        assertResponse(409, "problem:stopped");
        assertThat(EFFECTS).containsExactly("reserve");
    }

    @Test
    void adviceRepeatsAStepOnlyIfItWasNotExecuted() {
        MethodInterceptor retry = call -> {
            try {
                return ((ProxyMethodInvocation) call).invocableClone().proceed();
            } catch (RuntimeException e) {
                return call.proceed();
            }
        };
        Advised proxy = (Advised) steps;
        proxy.addAdvice(proxy.indexOf((Advisor) application.context().getBean(OuterAdvisor.class)) + 1, retry);
        try {
            body = () -> steps.reserve() + steps.charge(1);
            failOnce("reserve", new NotExecutedException("down"));
            failOnce("charge", new IllegalStateException("timed out"));
            assertResponse(409, "problem:outcome-unknown");
            assertThat(EFFECTS).containsExactly("reserve");
        } finally {
            proxy.removeAdvice(retry);
        }
    }

    @Test
    void theClientIsToldToRetry() {
        body = () -> steps.reserve() + steps.charge(1);
        failOnce("reserve", new NotExecutedException("down"));
        assertResponse(503, "problem:not-executed");
        failOnce("charge", new NotExecutedException("down"));
        assertThat(assertResponse(503, "problem:unfinished").headers().firstValue("Retry-After")).isPresent();
        failOnce("charge", new Closed(1));
        assertThat(assertResponse(503, "problem:unfinished").headers().firstValue("Idempotency-Unfinished"))
                .contains("true");
        body = () -> steps.reserve() + Integer.parseInt("a bug");
        assertThat(assertResponse(503, "problem:unfinished").body()).doesNotContain("a bug");
    }

    @ParameterizedTest
    @CsvSource({"300000, 200, 300000charge", "2000000, 409, problem:stopped"})
    void aLargeValueNeverPassesForACompletedRequest(int size, int status, String text) {
        body = () -> steps.reserve().length() + steps.charge(1);
        NEXT_RUN.put("reserve", () -> "x".repeat(size));
        interruptAfter("reserve");
        assertResponse(status, text);
    }

    @Test
    void aRequestThatMarksItselfAnswersAndCanBeRetried() {
        body = () -> steps.reserve() + orElse(() -> steps.charge(1), failure -> {
            IdempotentContext.current().markNotExecuted();
            return " top up";
        });
        failOnce("charge", new Closed(1));
        assertResponse(200, "reserve top up");
        assertResponse(200, "reservecharge");
    }

    @Test
    void aDeclineAfterALookupFreesTheKeyAndGivesNewStepKeys() {
        body = () -> steps.charge(steps.newId());
        Set<String> keys = new HashSet<>();
        for (int i = 0; i < 2; i++) {
            NEXT_RUN.put("charge", () -> {
                keys.add(IdempotentContext.current().attempt().key());
                throw new NotExecutedException("declined");
            });
            assertResponse(503, "problem:not-executed");
        }
        assertThat(keys).hasSize(2);
    }

    @Test
    void lookupsAndOptionalStepsNeedNoOperator() {
        body = () -> steps.reserve() + orElse(steps::mail, failure -> "") + steps.pack(steps.newId());
        failOnce("mail", new IllegalStateException("timed out"));
        records.failStep("checkout.id", StepFault.IN);
        assertThatThrownBy(StepRulesTest::checkout).hasMessageContaining("a test has interrupted");
        interruptAfter("pack");
        assertThat(checkout()).isEqualTo(String.join("", EFFECTS));
    }

    @Test
    void independentStepsRunOnOtherThreads() {
        Phaser both = new Phaser(2);
        List.of("a", "b").forEach(parcel -> NEXT_RUN.put(parcel, () -> parcel + both.arriveAndAwaitAdvance()));
        body = () -> {
            Executor threads = IdempotentContext.current().stepExecutor(task -> new Thread(task).start());
            return CompletableFuture.supplyAsync(() -> steps.pack("a"), threads)
                    .thenCombine(CompletableFuture.supplyAsync(() -> steps.pack("b"), threads), String::concat)
                    .orTimeout(1, TimeUnit.MINUTES).join();
        };
        interruptAfter("pack");
        assertThat(checkout()).isEqualTo("a1b1");
    }

    @Test
    void aRefusalInAZipWaitsForTheOtherSteps() {
        CompletableFuture<String> started = new CompletableFuture<>();
        NEXT_RUN.put("a", () -> {
            throw new Declined(started.join());
        });
        NEXT_RUN.put("b", () -> "b" + started.complete("too heavy"));
        Mono<String> zip = Mono.zip(steps.ship("a"), steps.ship("b").then(steps.ship("c")), String::concat);
        assertThatThrownBy(() -> shop.deliver("order", zip).block()).isInstanceOf(Declined.class);
        assertThatThrownBy(() -> shop.deliver("order", Mono.empty()).block()).isInstanceOf(Declined.class);
        assertThat(EFFECTS).containsExactly("c");
    }

    @Test
    void noFallbackStartsAfterACancelledStep() {
        CompletableFuture<String> timeout = new CompletableFuture<>();
        NEXT_RUN.put("a", () -> timeout.complete("now") ? "a" : "");
        assertProblem("unfinished", () -> shop.deliver("order",
                steps.ship("a").timeout(Mono.fromFuture(timeout), steps.ship("b"))).block());
        await().atMost(Duration.ofMinutes(1)).ignoreExceptionsInstanceOf(IdempotentException.class)
                .until(() -> "a".equals(shop.deliver("order", steps.ship("a")).block()));
        assertThat(EFFECTS).isEmpty();
    }
}
