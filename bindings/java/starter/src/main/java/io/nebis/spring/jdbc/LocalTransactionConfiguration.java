// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.attempt.TransactionStrategy;
import io.nebis.spring.boot.NebisSettings;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Ties records to Spring's own transactions. */
@AutoConfiguration
@ConditionalOnClass(name = "org.springframework.transaction.PlatformTransactionManager")
public class LocalTransactionConfiguration {
    @Bean
    @Order(Ordered.LOWEST_PRECEDENCE)
    TransactionStrategy nebisLocalTransactionStrategy(ListableBeanFactory beans,
                                                      ObjectProvider<NebisSettings> settings) {
        return new LocalTransactionStrategy(beans, settings);
    }
}
