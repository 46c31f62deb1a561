// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentKeyGenerator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** A scheduled method whose time slot another run has taken. */
class JobsTest {
    private static final AtomicInteger RUNS = new AtomicInteger();
    private static volatile Runnable work;

    static class Job {
        @Scheduled(cron = "0 * * * * *")
        @Idempotent(bizType = "job", keyGenerator = "slot", scope = "public")
        public void run() {
            RUNS.incrementAndGet();
            work.run();
        }
    }

    static class Slots {
        @Bean
        IdempotentKeyGenerator slot() {
            return invocation -> "12:00";
        }
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"on-finished=replay", "on-finished=refuse", "mode=mark"})
    void itSkipsASlotThatIsRunningOrDone(String setting) {
        try (var context = Contexts.inMemory(Job.class, Slots.class).run("--nebis.idempotent." + setting)) {
            Job job = context.getBean(Job.class);
            work = () -> CompletableFuture.runAsync(job::run).join();
            job.run();
            job.run();
            assertThat(RUNS).hasValue(1);
        }
    }

    @Test
    void itReportsAnUnknownOutcomeAndTellsARequestOfARunningSlot() {
        try (var context = Contexts.inMemory(Job.class, Slots.class).run()) {
            Job job = context.getBean(Job.class);
            work = () -> {
                CompletableFuture.runAsync(() -> {
                    RequestContextHolder.setRequestAttributes(
                            new ServletRequestAttributes(new MockHttpServletRequest()));
                    Contexts.assertProblem("in-progress", job::run);
                }, task -> new Thread(task).start()).join();
                throw new IllegalStateException("no reply");
            };
            assertThatThrownBy(job::run).hasMessage("no reply");
            Contexts.assertProblem("outcome-unknown", job::run);
        }
    }
}
