// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import reactor.core.publisher.Mono;

/** Without an engine, methods get the keys that they get with {@code enforcement=off}. */
class SwitchedOffTest {
    static String key() {
        return IdempotentContext.current().attempt().key();
    }

    static class Steps {
        @IdempotentStep(value = "charge", effects = "external")
        public String charge() {
            return key();
        }

        @IdempotentStep(value = "ship", effects = "external", item = "#parcel")
        public String ship(int parcel) {
            return key();
        }

        @IdempotentStep(value = "chargeLater", effects = "external")
        public Mono<String> chargeLater() {
            return Mono.deferContextual(context -> Mono.just(context.get(IdempotentContext.class).attempt().key()));
        }
    }

    static class Requests {
        @Autowired Steps steps;

        @Idempotent(bizType = "order", keyExpression = "#id", steps = {"charge", "ship"})
        public List<String> order(String id) {
            assertThat(key()).isEmpty();
            return List.of(steps.charge(), steps.ship(1), steps.ship(2));
        }

        @Idempotent(bizType = "orderLater", keyExpression = "#id", steps = "chargeLater")
        public Mono<String> orderLater(String id) {
            return steps.chargeLater();
        }

        @Idempotent(bizType = "plain", keyExpression = "#id")
        public String plain(String id) {
            return key();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"nebis.idempotent.enforcement=off", "nebis.idempotent.enabled=false"})
    void eachStepOfEachRunHasItsOwnKeyAndNothingElseHasOne(String off) {
        try (var context = Contexts.perCaller(Requests.class, Steps.class).properties(off).run()) {
            Requests requests = context.getBean(Requests.class);
            assertThat(Stream.of("a", "a", "b").flatMap(id -> Stream.concat(requests.order(id).stream(),
                    Stream.of(requests.orderLater(id).block()))))
                    .hasSize(12).doesNotHaveDuplicates().allMatch(key -> key.matches("[0-9a-f]{32}"));
            assertThat(requests.plain("a")).isEmpty();
            assertThat(key()).isEmpty();
        }
    }
}
