// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.engine.NativeOperation;
import io.nebis.spring.value.ValueCodec;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.springframework.core.ResolvableType;

/** Stops the start for a step whose value has a password or a login token, which is stored only with sealing. */
public final class SecretMembers {
    private static final int MAX_TYPES = 2_000;

    private SecretMembers() { }

    public static void checkStep(Method method, Class<?> targetClass, NativeOperation operation) {
        List<String> names = List.of(operation.setting("unstored-members").split(","));
        Deque<ResolvableType> open = new ArrayDeque<>();
        open.add(ResolvableType.forType(ValueCodec.valueType(method, targetClass)));
        Set<String> seen = new HashSet<>();
        while (!open.isEmpty() && seen.size() < MAX_TYPES) {
            ResolvableType type = open.remove();
            if (!seen.add(type.toString())) {
                continue;
            }
            open.addAll(type.isArray() ? List.of(type.getComponentType()) : List.of(type.getGenerics()));
            for (Class<?> owner = type.toClass(); hasStoredFields(owner); owner = owner.getSuperclass()) {
                for (Field field : fieldsOf(owner)) {
                    String plain = field.getName().replace("_", "").toLowerCase(Locale.ROOT);
                    if (field.getType() == String.class && names.contains(plain)) {
                        throw StartupChecks.refusal(method, "the step returns " + owner.getSimpleName() + "."
                                + field.getName() + ", which is not stored in clear, so its request could not resume. "
                                + "Return a value without that field, mark it transient, or set seal.keys", null);
                    }
                    open.add(ResolvableType.forType(field.getGenericType()));
                }
            }
        }
    }

    private static boolean hasStoredFields(Class<?> type) {
        return type != null && !type.isEnum() && !type.getName().startsWith("java.");
    }

    private static List<Field> fieldsOf(Class<?> owner) {
        try {
            return List.of(owner.getDeclaredFields()).stream()
                    .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0).toList();
        } catch (LinkageError missingClass) {
            return List.of();
        }
    }
}
