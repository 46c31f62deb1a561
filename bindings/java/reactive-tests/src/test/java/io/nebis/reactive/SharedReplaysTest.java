// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** Subscribers who share a record each see what an aspect shows them. */
class SharedReplaysTest {
    private static final AtomicInteger RUNS = new AtomicInteger();

    static class Cards {
        @Idempotent(bizType = "sharedCard", effects = "external", keyExpression = "#id", scope = "public")
        public Mono<String> issue(String id) {
            return Mono.fromRunnable(RUNS::incrementAndGet).thenReturn("41111234");
        }
    }

    @Aspect
    static class Masks {
        @Around("within(io.nebis.reactive.SharedReplaysTest.Cards)")
        Object mask(ProceedingJoinPoint call) throws Throwable {
            return ((Mono<?>) call.proceed()).flatMap(number -> Mono.deferContextual(context ->
                    Mono.just(number.toString().substring(context.<Integer>get("hidden")))));
        }
    }

    @Test
    void anAspectMasksTheReplayForItsOwnSubscriber() {
        Cards cards = App.bean(Cards.class);
        BiFunction<String, Integer, String> issue = (id, hidden) ->
                cards.issue(id).contextWrite(Context.of("hidden", hidden)).block(App.PATIENCE);
        String first = UUID.randomUUID().toString();
        String second = UUID.randomUUID().toString();
        assertThat(issue.apply(first, 0)).isEqualTo("41111234");
        assertThat(issue.apply(first, 4)).isEqualTo("1234");
        assertThat(issue.apply(second, 4)).isEqualTo("1234");
        assertThat(issue.apply(second, 0)).isEqualTo("41111234");
        assertThatThrownBy(() -> issue.apply(second, 9)).hasFieldOrPropertyWithValue("problem", "done-not-stored");
        assertThat(RUNS).hasValue(2);
    }
}
