// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.spring.arguments.ArgumentSnapshot;
import io.nebis.spring.json.DataClass;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.springframework.core.ResolvableType;

/** Shows an operator the fields of a type, as in {@code {booking: {id: long}, tags: [String]}}. */
public final class ValueShape {
    private static final int MAX_DEPTH = 3;
    private static final int MAX_LENGTH = 1000;

    private ValueShape() { }

    public static String of(Type type) {
        String shape = describe(ResolvableType.forType(type), 0);
        return shape.length() <= MAX_LENGTH ? shape : shape.substring(0, MAX_LENGTH) + "...";
    }

    /** Puts the class's name before its fields. They are left out if one has a type that cannot be loaded. */
    public static String withName(Type type) {
        try {
            String shape = of(type);
            return shape.startsWith("{") ? ResolvableType.forType(type).toClass().getSimpleName() + " " + shape : shape;
        } catch (RuntimeException | LinkageError e) {
            return type.getTypeName();
        }
    }

    public static List<String> fieldNames(Type type) {
        return ArgumentSnapshot.membersOf(ResolvableType.forType(type).toClass()).stream()
                .filter(member -> !member.hidden()).map(member -> member.name().getValue()).toList();
    }

    private static String describe(ResolvableType type, int depth) {
        Class<?> raw = type.toClass();
        if (depth < MAX_DEPTH && Collection.class.isAssignableFrom(raw)) {
            return "[" + describe(type.asCollection().getGeneric(), depth + 1) + "]";
        }
        List<DataClass.Member> members = depth < MAX_DEPTH ? ArgumentSnapshot.membersOf(raw) : List.of();
        return members.isEmpty() ? raw.getSimpleName() : members.stream().filter(member -> !member.hidden())
                .map(member -> member.name().getValue() + ": "
                        + describe(ResolvableType.forField(member.field(), type), depth + 1))
                .collect(Collectors.joining(", ", "{", "}"));
    }
}
