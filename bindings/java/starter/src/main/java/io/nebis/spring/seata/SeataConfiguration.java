// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import java.time.Duration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;

/** Ties {@code @Idempotent} methods to Seata's global transactions, if the application has Seata's client. */
@AutoConfiguration
public class SeataConfiguration {
    private static final String ROOT_CONTEXT = "org.apache.seata.core.context.RootContext";
    /** Before the strategy for local transactions. */
    private static final int ORDER = -100;

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = ROOT_CONTEXT)
    static class CurrentClient {
        @Bean
        @Order(ORDER)
        SeataStrategy nebisSeataStrategy(ApplicationContext context) {
            return new SeataStrategy(context, Binder.get(context.getEnvironment())
                    .bind("nebis.seata.witness-delay", Duration.class).orElse(Duration.ofMinutes(1)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = OldClientGuard.ROOT_CONTEXT)
    @ConditionalOnMissingClass(ROOT_CONTEXT)
    static class OldClient {
        @Bean
        @Order(ORDER)
        OldClientGuard nebisSeataGuard(ApplicationContext context) {
            return new OldClientGuard(context);
        }
    }
}
