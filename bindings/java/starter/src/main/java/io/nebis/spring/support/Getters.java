// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads objects whose classes are optional, or are in different packages in Spring Boot 3 and 4. */
public final class Getters {
    private Getters() { }

    /** Returns the first result other than null of those methods that the object has. The object may be null. */
    public static Object read(Object target, String... methods) {
        for (String name : methods) {
            Method method = target == null ? null : ClassUtils.getMethodIfAvailable(target.getClass(), name);
            if (method != null && method.getParameterCount() == 0 && method.trySetAccessible()) {
                try {
                    Object value = ReflectionUtils.invokeMethod(method, target);
                    if (value != null) {
                        return value;
                    }
                } catch (UnsupportedOperationException e) {
                    return null;  // some pools do not reveal their password
                }
            }
        }
        return null;
    }

    public static String text(Object target, String... methods) {
        return Objects.toString(read(target, methods), null);
    }

    /** Returns the first of the classes that exists, or null. */
    public static Class<?> firstClass(ClassLoader loader, String... names) {
        return Arrays.stream(names).filter(name -> ClassUtils.isPresent(name, loader)).findFirst()
                .map(name -> ClassUtils.resolveClassName(name, loader)).orElse(null);
    }

    /** Returns the only or primary bean of the first class that exists, or null. */
    public static Object bean(ConfigurableListableBeanFactory beans, String... classes) {
        Class<?> type = firstClass(beans.getBeanClassLoader(), classes);
        return type == null ? null : beans.getBeanProvider(type).getIfUnique();
    }
}
