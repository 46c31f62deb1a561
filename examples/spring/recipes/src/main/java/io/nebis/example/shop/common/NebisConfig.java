// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.common;

import io.nebis.spring.IdempotentCallerResolver;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class NebisConfig {
    // [caller]
    @Bean
    IdempotentCallerResolver caller() {
        return () -> Login.userId(); // null, and no exception, without a user or an HTTP request
    }
    // [/caller]
}
