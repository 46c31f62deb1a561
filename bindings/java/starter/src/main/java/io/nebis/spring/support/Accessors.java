// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.util.ReflectionUtils;

/** Calls methods by name, so that the libraries that declare them stay optional. */
public final class Accessors {
    private Accessors() { }

    /** Calls a method whose parameters have exactly the classes of the arguments. */
    public static Object call(Object target, String name, Object... arguments) {
        Method method = ReflectionUtils.findMethod(target.getClass(), name,
                Arrays.stream(arguments).map(Object::getClass).toArray(Class<?>[]::new));
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }
}
