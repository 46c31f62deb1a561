// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Kotlin's suspend functions. Inside a proxy, Spring turns their result into a Mono, so they differ from other Mono
 * methods only in a last parameter, the continuation. This class does not need Kotlin.
 */
public final class SuspendFunctions {
    private SuspendFunctions() { }

    /** Returns whether the method is a suspend function. */
    public static boolean isSuspend(Method method) {
        return KotlinDetector.isSuspendingFunction(method);
    }

    /** Returns the result type of a suspend function, with Void for Unit. */
    public static Type resultType(Method method) {
        Type continuation = method.getGenericParameterTypes()[method.getParameterCount() - 1];
        Type result = continuation instanceof ParameterizedType generic
                ? generic.getActualTypeArguments()[0] : Object.class;
        if (result instanceof WildcardType wildcard) {
            result = wildcard.getLowerBounds().length > 0 ? wildcard.getLowerBounds()[0] : Object.class;
        }
        return "kotlin.Unit".equals(result.getTypeName()) ? Void.class : result;
    }

    /** Returns the arguments or parameters of any method as its source code shows them. */
    public static <T> T[] withoutContinuation(Method method, T[] all) {
        return isSuspend(method) ? Arrays.copyOf(all, all.length - 1) : all;
    }

    /** Returns the arguments for a call of any method from Java. Spring only reads the continuation's context. */
    public static Object[] withContinuation(Method method, Object[] arguments) {
        if (!isSuspend(method)) {
            return arguments;
        }
        Class<?> type = method.getParameterTypes()[arguments.length];
        Class<?> empty = ClassUtils.resolveClassName("kotlin.coroutines.EmptyCoroutineContext", type.getClassLoader());
        Object context = ReflectionUtils.getField(ReflectionUtils.findField(empty, "INSTANCE"), null);
        Object[] all = Arrays.copyOf(arguments, arguments.length + 1);
        all[arguments.length] = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
                (proxy, called, values) -> "getContext".equals(called.getName()) ? context
                        : called.invoke(context, values));
        return all;
    }
}
