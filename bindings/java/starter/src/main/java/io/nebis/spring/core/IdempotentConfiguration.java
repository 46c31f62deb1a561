// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;

/** Protects the {@code @Idempotent} methods of a context that has a {@link io.nebis.jni.NativeEngine} bean. */
@Configuration(proxyBeanMethods = false)
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
public class IdempotentConfiguration {
    @Bean
    ApplicationSettings nebisApplicationSettings(BeanFactory beans) {
        return new ApplicationSettings(beans);
    }
}
