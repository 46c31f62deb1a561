// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.IdempotentOutcomeResolver;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

class Payments {
    static final AtomicInteger KEYS = new AtomicInteger();

    @Bean
    static IdempotentOutcomeResolver bank() {
        return question -> IdempotentOutcomeResolver.Finding.happened("found " + question.arguments().size());
    }

    @Bean
    static IdempotentKeyGenerator counting() {
        return call -> {
            assertThat(Schedulers.isInNonBlockingThread()).isFalse();
            KEYS.incrementAndGet();
            return (String) call.arguments()[0];
        };
    }

    @Idempotent(window = "1h")
    public Mono<String> pay(String id) {
        return Work.run(id);
    }

    @Idempotent(effects = "external", keyGenerator = "counting", duplicateHandler = "wait",
            settings = "wait-millis=50s")
    public Mono<String> payOrWait(String id) {
        return Work.run(id);
    }

    @Idempotent(effects = "database", keyExpression = "#id", scope = "public", failureExpression = "#result == 'no'")
    public Mono<String> book(String id) {
        return Work.run(id);
    }

    @Idempotent(effects = "database", keyExpression = "#id", scope = "public", failureExpression = "#result == 'no'")
    @Transactional
    public Mono<String> bookInTransaction(String id) {
        return Work.run(id);
    }

    @Idempotent(effects = "external", keyExpression = "#id", scope = "public", marksEffectStart = true)
    @Transactional
    public Mono<String> bookAndSend(String id) {
        return Work.run(id);
    }

    @Idempotent(effects = "external", keyExpression = "#id", scope = "public")
    public Mono<String> charge(String id) {
        return Work.run(id);
    }

    @Idempotent(mode = "execute", settings = "key-rule=all-parameters")
    public Mono<String> payRemotely(String id) {
        return Work.run(id);
    }
}
