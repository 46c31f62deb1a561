// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.RepeatSubmitException;
import org.junit.jupiter.api.Test;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;

class ExceptionHandlersTest {
    static class Combined {
        @ExceptionHandler({Exception.class, RepeatSubmitException.class})
        void handle() { }
    }

    static class Separate {
        @ExceptionHandler
        void any(Exception failure) { }

        @ExceptionHandler
        void duplicate(RepeatSubmitException failure) { }
    }

    @Test
    void aNamedRefusalReachesItsHandlerEvenIfThatAlsoCatchesEverything() {
        for (Class<?> advice : new Class<?>[] {Combined.class, Separate.class}) {
            ExceptionHandlerMethodResolver handlers = new ExceptionHandlerMethodResolver(advice);
            assertThat(ExceptionHandlers.isOnlyCatchAll(handlers, new RepeatSubmitException("named"))).isFalse();
            assertThat(ExceptionHandlers.isOnlyCatchAll(handlers, new IdempotentException("not named"))).isTrue();
            assertThat(ExceptionHandlers.isOnlyCatchAll(handlers, new IllegalStateException())).isTrue();
        }
    }
}
