// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** A header that a service names as its key follows the call to another thread. */
class TaskHeadersTest {
    @EnableAsync
    static class Mails {
        @Bean
        static ThreadPoolTaskExecutor taskExecutor() {
            return new ThreadPoolTaskExecutor();
        }

        @Async
        @Idempotent(keyFromHeader = "X-Mail-Key", scope = "public")
        public CompletableFuture<String> send(String text) {
            return CompletableFuture.completedFuture(UUID.randomUUID().toString());
        }
    }

    private static <T> T inRequest(String key, Supplier<T> work) {
        MockHttpServletRequest request = new MockHttpServletRequest();
        request.addHeader("x-mail-key", key);
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
        try {
            return work.get();
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }
    }

    private static void assertRefused(String problem, CompletableFuture<String> call) {
        assertThat(call.handle((value, failure) -> failure).join()).rootCause()
                .hasFieldOrPropertyWithValue("problem", problem);
    }

    @Test
    void aRetryOfTheRequestIsAReplayInItsTask() {
        try (var context = Contexts.inMemory(Mails.class).run()) {
            Supplier<CompletableFuture<String>> send = () -> context.getBean(Mails.class).send("hello");
            String first = inRequest("first", send).join();
            assertThat(inRequest("first", send).join()).isEqualTo(first);
            assertThat(inRequest("second", send).join()).isNotEqualTo(first);
            assertRefused("key-missing", send.get());
        }
    }

    @Test
    void aSecondTaskOfOneRequestIsNotReportedAsDone() {
        try (var context = Contexts.inMemory(Mails.class).properties("logging.level.root=off").run()) {
            Mails mails = context.getBean(Mails.class);
            assertRefused("duplicate", inRequest("first", () -> {
                mails.send("hello").join();
                return mails.send("hello");
            }));
        }
    }
}
