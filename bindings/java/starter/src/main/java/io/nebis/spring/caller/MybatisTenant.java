// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.spring.support.Wrappers;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/** Asks the tenant handler of MyBatis-Plus, if the application has one. */
final class MybatisTenant {
    private static final String PLUGIN = "com.baomidou.mybatisplus.extension.plugins.MybatisPlusInterceptor";

    private final Object handler;

    MybatisTenant(ConfigurableBeanFactory beans) {
        ClassLoader loader = beans.getBeanClassLoader();
        handler = !ClassUtils.isPresent(PLUGIN, loader) ? null
                : beans.getBeanProvider(ClassUtils.resolveClassName(PLUGIN, loader)).stream()
                        .flatMap(plugin -> ((List<?>) Wrappers.property(plugin, "getInterceptors")).stream())
                        .map(inner -> Wrappers.property(inner, "getTenantLineHandler")).filter(Objects::nonNull)
                        .findFirst().orElse(null);
    }

    boolean isPresent() {
        return handler != null;
    }

    /** Returns null if the thread has no tenant. */
    String current() {
        try {
            Object literal = handler == null ? null : Wrappers.property(handler, "getTenantId");
            return literal == null ? null : Objects.toString(Wrappers.property(literal, "getValue"), null);
        } catch (RuntimeException noTenant) {
            return null; // handlers throw on a thread without a tenant
        }
    }
}
