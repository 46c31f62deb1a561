// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Looks through objects of optional libraries, which the starter must not link against. */
public final class Wrappers {
    private Wrappers() { }

    /** Returns an object's class and its superclasses. */
    public static Stream<Class<?>> types(Object object) {
        return Stream.<Class<?>>iterate(object.getClass(), Objects::nonNull, Class::getSuperclass);
    }

    /** Calls a getter. Returns null if the object has none of that name. */
    public static Object property(Object object, String getter) {
        Method method = ReflectionUtils.findMethod(object.getClass(), getter);
        return method != null && method.trySetAccessible() ? ReflectionUtils.invokeMethod(method, object) : null;
    }

    /** Returns a bean's class, without proxies. */
    public static Class<?> targetClass(Object bean) {
        return ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
    }
}
