// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

/** The record ends with a future's value, not with the method's return. */
class FuturesTest {
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static CompletableFuture<List<Long>> work;
    private static ConfigurableApplicationContext context;
    private static Service service;

    static class Service {
        @Idempotent(settings = "key-rule=all-parameters")
        public CompletableFuture<List<Long>> run(String key) {
            RUNS.incrementAndGet();
            return work.thenApply(value -> value);
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public CompletionStage<Void> dropped(String key) {
            return new CompletableFuture<>();
        }
    }

    @BeforeAll
    static void start() {
        context = Contexts.inMemory(Service.class).run();
        service = context.getBean(Service.class);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
        work = new CompletableFuture<>();
    }

    @Test
    void aLateValueIsReplayed() {
        var first = service.run("late");
        assertThat(problemOf(service.run("late"))).isEqualTo("in-progress");
        CompletableFuture.runAsync(() -> work.complete(List.of(7L)));
        assertThat(first.join()).containsExactly(7L);
        assertThat(service.run("late").join()).containsExactly(7L);
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void anEmptyValueIsAResult() {
        work.complete(null);
        assertThat(service.run("empty").join()).isNull();
        assertThat(service.run("empty").join()).isNull();
        assertThat(RUNS).hasValue(1);
    }

    @Test
    void aFailureIsClassifiedWithoutItsWrapper() {
        var first = service.run("failed");
        work.completeExceptionally(new NotExecutedException("later"));
        assertThat(problemOf(first)).isEqualTo("not-executed");
        work = CompletableFuture.completedFuture(List.of(2L));
        assertThat(service.run("failed").join()).containsExactly(2L);
    }

    @Test
    void aCallerThatCancelsDoesNotLoseTheValue() {
        service.run("impatient").cancel(true);
        assertThat(problemOf(service.run("impatient"))).isEqualTo("in-progress");
        work.complete(List.of(3L));
        assertThat(service.run("impatient").join()).containsExactly(3L);
    }

    @Test
    void cancelledWorkHasAnUnknownOutcome() {
        var first = service.run("cancelled");
        work.cancel(true);
        assertThat(first).isCancelled();
        assertThat(problemOf(service.run("cancelled"))).isEqualTo("outcome-unknown");
    }

    @Test
    void aFutureThatNothingCanCompleteEndsItsCall() {
        service.dropped("key");
        await().atMost(Duration.ofSeconds(40)).until(() -> {
            System.gc();
            return "outcome-unknown".equals(problemOf(service.dropped("key").toCompletableFuture()));
        });
    }

    private static String problemOf(CompletableFuture<?> future) {
        return ((IdempotentException) catchThrowable(future::join).getCause()).getProblem();
    }
}
