// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import io.nebis.spring.Idempotent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/** Each method inserts a row for its key, runs the next step, and returns a new receipt. */
public class Transfers {
    static final AtomicInteger RUNS = new AtomicInteger();
    static final AtomicReference<Callable<?>> NEXT_STEP = new AtomicReference<>();
    /** Runs once, between Nebis and the transaction. */
    static final AtomicReference<MethodInterceptor> NEXT_ADVICE = new AtomicReference<>();

    private final JdbcTemplate jdbc;

    public Transfers(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor nextAdvice() {
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(
                AnnotationMatchingPointcut.forMethodAnnotation(Idempotent.class), (MethodInterceptor) call -> {
                    MethodInterceptor advice = NEXT_ADVICE.getAndSet(null);
                    return advice == null ? call.proceed() : advice.invoke(call);
                });
        advisor.setOrder(Ordered.LOWEST_PRECEDENCE - 1);
        return advisor;
    }

    @Idempotent(bizType = "send", keyExpression = "#key", duplicateHandler = "wait",
            retryableExceptions = IOException.class, finalExceptions = Payments.Declined.class)
    @Transactional
    public String send(String key, int cents) throws Exception {
        return write(key);
    }

    @Idempotent(bizType = "sendNow", keyExpression = "#key", settings = "budget-millis=2s")
    @Transactional
    public String sendWithoutWaiting(String key) throws Exception {
        return write(key);
    }

    @Idempotent(bizType = "sendInSnapshot", keyExpression = "#key", unknownExceptions = UncheckedIOException.class)
    @Transactional(isolation = Isolation.REPEATABLE_READ, rollbackFor = Exception.class)
    public String sendInSnapshot(String key) throws Exception {
        return write(key);
    }

    private String write(String key) throws Exception {
        RUNS.incrementAndGet();
        jdbc.update("INSERT INTO tx_payments (payment_key) VALUES (?)", key);
        Callable<?> step = NEXT_STEP.getAndSet(null);
        if (step != null) {
            step.call();
        }
        return UUID.randomUUID().toString();
    }
}
