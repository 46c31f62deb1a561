// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/** A field of another library that has no public getter. Its use fails if this version of the library lacks it. */
public final class PrivateField {
    private static final ClassLoader LOADER = PrivateField.class.getClassLoader();

    private final String name;
    private final List<String> owners;
    private final boolean optional;
    private final SingletonSupplier<Map<Class<?>, Field>> byOwner = SingletonSupplier.of(this::find);

    private PrivateField(String name, List<String> owners, boolean optional) {
        this.name = name;
        this.owners = owners;
        this.optional = optional;
    }

    /** {@code owners} are the names that the class has in different versions. It may inherit the field. */
    public static PrivateField of(String name, String... owners) {
        return new PrivateField(name, Arrays.asList(owners), false);
    }

    /** For a property that only some versions have. Its field may be missing only if its setter is missing too. */
    public static PrivateField ofOptionalProperty(String name, String owner) {
        return new PrivateField(name, List.of(owner), true);
    }

    public static NebisStartupException unsupported(String owner, String member) {
        return new NebisStartupException("Nebis does not support this version of " + owner + ", because it has no "
                + member + ".", "Upgrade Nebis, or use a version of the library that docs/spring/integrations.md "
                + "names.");
    }

    /** Returns null if the object is null or of another class, such as the application's own implementation. */
    public Object get(Object target) {
        Field field = fieldOf(target);
        return field == null ? null : ReflectionUtils.getField(field, target);
    }

    public void set(Object target, Object value) {
        ReflectionUtils.setField(fieldOf(target), target, value);
    }

    private Field fieldOf(Object target) {
        for (Map.Entry<Class<?>, Field> owner : byOwner.obtain().entrySet()) {
            if (owner.getKey().isInstance(target)) {
                return owner.getValue();
            }
        }
        return null;
    }

    private Map<Class<?>, Field> find() {
        List<String> present = owners.stream().filter(owner -> ClassUtils.isPresent(owner, LOADER)).toList();
        if (present.isEmpty()) {
            throw unsupported(ClassUtils.getPackageName(owners.get(0)), "class " + owners.get(0));
        }
        Map<Class<?>, Field> found = new LinkedHashMap<>();
        for (String owner : present) {
            Class<?> type = ClassUtils.resolveClassName(owner, LOADER);
            Field field = ReflectionUtils.findField(type, name);
            if (field != null) {
                ReflectionUtils.makeAccessible(field);
                found.put(type, field);
            } else if (!optional || ClassUtils.hasAtLeastOneMethodWithName(type, setter())) {
                throw unsupported(owner, "field '" + name + "'");
            }
        }
        return found;
    }

    private String setter() {
        return "set" + StringUtils.capitalize(name);
    }
}
