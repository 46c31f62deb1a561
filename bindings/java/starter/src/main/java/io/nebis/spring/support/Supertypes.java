// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Looks at a class's supertypes by name, so that the libraries that declare them stay optional. */
public final class Supertypes {
    private static final ClassValue<Map<String, Class<?>>> ALL = new ClassValue<>() {
        @Override
        protected Map<String, Class<?>> computeValue(Class<?> type) {
            Map<String, Class<?>> all = new LinkedHashMap<>();
            all.put(type.getName(), type);
            if (type.getSuperclass() != null) {
                all.putAll(get(type.getSuperclass()));
            }
            for (Class<?> implemented : type.getInterfaces()) {
                all.putAll(get(implemented));
            }
            return Collections.unmodifiableMap(all);
        }
    };

    private Supertypes() { }

    /** Returns the class and its supertypes by name: first the classes, then the interfaces. */
    public static Map<String, Class<?>> of(Class<?> type) {
        return ALL.get(type);
    }

    /** Returns whether the class is, extends or implements one of the named types. */
    public static boolean include(Class<?> type, Set<String> names) {
        return !Collections.disjoint(names, of(type).keySet());
    }

    /** Returns whether a class belongs to the JDK, whose fields are closed to reflection. */
    public static boolean isJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader == ClassLoader.getPlatformClassLoader();
    }

    /** Loads a stored class name without initializing the class. Returns null unless it is a subtype of the base. */
    public static Class<?> loadSubtype(String name, Class<?> base, ClassLoader loader) {
        try {
            Class<?> type = Class.forName(name, false, loader);
            return base.isAssignableFrom(type) ? type : null;
        } catch (ClassNotFoundException | LinkageError e) {
            return null;
        }
    }
}
