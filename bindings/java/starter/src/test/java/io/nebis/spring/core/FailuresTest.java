// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.IdempotentResponseProducer;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.RepeatSubmitException;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.Positive;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.validation.autoconfigure.ValidationAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.http.HttpStatus;
import org.springframework.validation.annotation.Validated;
import org.springframework.web.server.ResponseStatusException;

/** What an external method's exception means for the record, and what duplicates get while there is no value. */
class FailuresTest {
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static final ThreadLocal<Callable<String>> WORK = new ThreadLocal<>();
    private static ConfigurableApplicationContext context;
    private static Service service;

    interface ErrorCode { }

    enum Codes implements ErrorCode { OUT_OF_STOCK }

    @SuppressWarnings("serial") // Nebis stores its fields as JSON
    static class Refusal extends Exception {
        private final ErrorCode code;
        private final List<Long> items;

        Refusal(ErrorCode code, List<Long> items) {
            super("refused: " + code);
            this.code = code;
            this.items = items;
        }
    }

    @Validated
    static class Service {
        @Idempotent(bizType = "listed",
                finalExceptions = {Refusal.class, NumberFormatException.class, ResponseStatusException.class},
                settings = "key-rule=all-parameters")
        public String listed(String key) throws Exception {
            return work();
        }

        @Idempotent(bizType = "classified", settings = "key-rule=all-parameters")
        public String classified(String key) throws Exception {
            return work();
        }

        @Idempotent(keyExpression = "#key")
        public String validated(String key, @Positive int amount) throws Exception {
            return work();
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public String logged(String key) throws Exception {
            return work();
        }

        @Idempotent(mode = "mark", settings = "key-rule=all-parameters")
        public String marked(String key) throws Exception {
            return work();
        }

        @Idempotent(bizType = "produced", duplicateHandler = "return", settings = "key-rule=all-parameters")
        public String produced(String key) throws Exception {
            return work();
        }

        @Idempotent(duplicateHandler = "wait",
                settings = {"wait-millis=60000", "key-rule=all-parameters"})
        public String waiting(String key) throws Exception {
            return work();
        }

        @Idempotent(lockExpireMillis = 1000, settings = {"key-rule=all-parameters",
                "lock-renew.enabled=false", "on-unknown=retry"})
        public String leased(String key) throws Exception {
            return work();
        }

        private static String work() throws Exception {
            RUNS.incrementAndGet();
            return WORK.get().call();
        }
    }

    @ImportAutoConfiguration(ValidationAutoConfiguration.class)
    static class Beans {
        @Bean
        IdempotentExceptionClassifier stateIsRetryable() {
            return throwable -> throwable instanceof IllegalStateException;
        }

        @Bean
        IdempotentExceptionClassifier allIsRetryable() {
            return throwable -> true;
        }

        @Bean
        IdempotentResponseProducer polite() {
            return (invocation, duplicate) -> invocation.arguments()[0] + " is " + duplicate.getProblem();
        }
    }

    @BeforeAll
    static void start() {
        String own = "forgeadmin.idempotent.operations.";
        context = Contexts.perCaller(Service.class, Beans.class).properties(
                own + "listed.retryable-exceptions[0]=org.springframework.dao.DataAccessException",
                own + "listed.retryable-exceptions[1]=java.util.concurrent.TimeoutException",
                own + "classified.retryable-exceptions=org.springframework.dao.DataAccessException",
                own + "classified.exception-classifier=stateIsRetryable").run();
        service = context.getBean(Service.class);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
        WORK.set(() -> "done");
    }

    @Test
    void retryableExceptionsReleaseTheKey() throws Exception {
        for (Exception failure : List.of(new DataIntegrityViolationException("x"), new NotExecutedException("x"),
                new RepeatSubmitException("x"))) {
            assertThat(service.listed(failOnce(failure))).isEqualTo("done");
        }
    }

    @Test
    void otherExceptionsLeaveTheOutcomeUnknown() {
        for (Exception failure : List.of(new IllegalStateException(), new IOException("x"), new TimeoutException("x"),
                new OutcomeUnknownException("x"), new IllegalArgumentException())) {
            String key = failOnce(failure);
            assertProblem("outcome-unknown", () -> service.listed(key));
        }
        assertThat(RUNS).hasValue(5);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theLogNamesTheJavaException(CapturedOutput log) {
        WORK.set(() -> {
            throw new ArithmeticException();
        });
        assertThatThrownBy(() -> service.logged("key")).isInstanceOf(ArithmeticException.class);
        await().atMost(Duration.ofSeconds(60)).until(() -> log.getAll().contains("java.lang.ArithmeticException"));
    }

    @Test
    void aFinalExceptionIsThrownAgainWithItsFields() {
        String key = failOnce(new Refusal(Codes.OUT_OF_STOCK, List.of(7L)));
        assertThatThrownBy(() -> service.listed(key)).hasMessage("refused: OUT_OF_STOCK")
                .isInstanceOfSatisfying(Refusal.class, again -> {
                    assertThat(again.code).isSameAs(Codes.OUT_OF_STOCK);
                    assertThat(again.items).containsExactly(7L);
                });
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void refusalsAreThrownAgain() {
        for (Exception failure : List.of(new NumberFormatException("negative"), new NumberFormatException(),
                new ResponseStatusException(HttpStatus.NOT_FOUND, "no such order"), new RejectedException("no"))) {
            String key = failOnce(failure);
            assertThatThrownBy(() -> service.listed(key)).hasSameClassAs(failure).hasMessage(failure.getMessage());
        }
        assertThat(RUNS).hasValue(4);
    }

    @Test
    void anExceptionThatIsTooLargeIsReplayedAsARejection() {
        String key = failOnce(new Refusal(null, Stream.generate(() -> 1L).limit(5000).toList()));
        assertThatThrownBy(() -> service.listed(key)).isInstanceOf(RejectedException.class).hasMessage("refused: null");
    }

    @Test
    void aClassifierBeanGoesBeforeTheLists() {
        for (Exception failure : List.of(new IllegalStateException("retryable"),
                new DataIntegrityViolationException("final"))) {
            WORK.set(() -> {
                throw failure;
            });
            assertThatThrownBy(() -> service.classified("key")).isSameAs(failure);
        }
        assertThatThrownBy(() -> service.classified("key")).isInstanceOf(DataAccessException.class).hasMessage("final");
        assertThat(RUNS).hasValue(2);
    }

    @Test
    void aMethodThatWasNotCalledHadNoEffect() throws Exception {
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> service.validated("key", -1)).isInstanceOf(ConstraintViolationException.class);
        }
        assertThat(service.validated("key", 1)).isEqualTo("done");
    }

    @Test
    void aNestedDuplicateDoesNotReleaseTheOuterKey() throws Exception {
        service.marked("inner");
        WORK.set(() -> service.marked("inner"));
        assertProblem("duplicate", () -> service.listed("outer"));
        assertProblem("outcome-unknown", () -> service.listed("outer"));
    }

    @Test
    void markModeReplaysNothing() throws Exception {
        assertThat(service.marked("key")).isEqualTo("done");
        assertThatThrownBy(() -> service.marked("key")).isInstanceOf(RepeatSubmitException.class);
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void theOnlyProducerServesAllOperations() throws Exception {
        WORK.set(() -> elsewhere(() -> service.produced("key")).get());
        assertThat(service.produced("key")).isEqualTo("key is in-progress");
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void waitingDuplicatesGetTheFirstValue() throws Exception {
        List<Future<String>> duplicates = new ArrayList<>();
        CountDownLatch started = new CountDownLatch(8);
        WORK.set(() -> {
            for (int i = 0; i < 8; i++) {
                duplicates.add(elsewhere(() -> {
                    started.countDown();
                    return service.waiting("key");
                }));
            }
            started.await();
            return "first";
        });
        service.waiting("key");
        for (Future<String> duplicate : duplicates) {
            assertThat(duplicate.get()).isEqualTo("first");
        }
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void anAttemptThatLostItsLeaseDoesNotAnswer() throws Exception {
        WORK.set(() -> {
            IdempotentContext first = IdempotentContext.current();
            await().atMost(Duration.ofSeconds(60)).until(() -> !first.holdsLease());
            await().atMost(Duration.ofSeconds(60)).ignoreExceptions()
                    .until(() -> elsewhere(() -> service.leased("key")).get() != null);
            return "first";
        });
        assertProblem("fenced-off", () -> service.leased("key"));
        assertThat(service.leased("key")).isEqualTo("attempt 2");
    }

    private static Future<String> elsewhere(Callable<String> call) {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            return thread.submit(() -> {
                WORK.set(() -> "attempt " + IdempotentContext.current().attempt().number());
                return call.call();
            });
        } finally {
            thread.shutdown();
        }
    }

    /** Returns a new key whose first attempt threw the exception. */
    private static String failOnce(Exception failure) {
        String key = UUID.randomUUID().toString();
        WORK.set(() -> {
            throw failure;
        });
        assertThatThrownBy(() -> service.listed(key)).isSameAs(failure);
        WORK.set(() -> "done");
        return key;
    }
}
