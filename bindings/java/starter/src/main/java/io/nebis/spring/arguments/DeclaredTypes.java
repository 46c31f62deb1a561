// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import io.nebis.spring.json.DataClass;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.Scalars;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.support.Causes;
import io.nebis.spring.support.Supertypes;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.io.InputStreamSource;

/** Searches a declared type, with its elements and fields, for what a value of it will contain. */
public final class DeclaredTypes {
    private static final int MAX_TYPES = 1000;

    private DeclaredTypes() { }

    /** Returns the class of a JPA entity. */
    public static Optional<Class<?>> findEntity(ResolvableType root) {
        return find(root, type -> MergedAnnotations.from(type).isPresent("jakarta.persistence.Entity"),
                type -> true, member -> true);
    }

    /** Returns a class that may carry data, and that the digest of an {@link ArgumentSnapshot} leaves out. */
    public static Optional<Class<?>> findUncompared(ResolvableType root, FieldJson json) {
        return find(root, type -> isUncompared(type, json),
                type -> Supertypes.isJdk(type) || ArgumentSnapshot.dataClassOfType(type, json) != null,
                member -> !member.hidden() && !ArgumentSnapshot.isAssociation(member.field())
                        && !Modifier.isTransient(member.field().getModifiers()));
    }

    /** Returns a class that is not stored by its fields, and that the application's mapper cannot restore either. */
    public static Optional<Class<?>> findUnstorable(ResolvableType root, ValueJson json) {
        return find(root, type -> !type.isInterface() && failsRoundTrip(type, json),
                type -> Supertypes.isJdk(type) || ArgumentSnapshot.dataClassOfType(type, json.fields()) != null,
                member -> !member.hidden());
    }

    /** Tries an empty object of a class that is no data, or is a library's, such as a model of a provider's SDK. */
    private static boolean failsRoundTrip(Class<?> type, ValueJson json) {
        boolean isNoData = isUncompared(type, json.fields());
        if (!isNoData && (Supertypes.isJdk(type) || json.fields().isApplication(type))) {
            return false;
        }
        Object empty = null;
        byte[] written = null;
        try {
            ValueJson.Codec codec = json.codec(type, type);
            empty = codec.read(new byte[] {'{', '}'}, null);
            if (json.fields().codec(type, type, type.getClassLoader()).write(empty, Integer.MAX_VALUE) == null) {
                written = codec.write(empty);
                codec.read(written, null);
            }
            return false;
        } catch (IOException | RuntimeException failure) {
            // Jackson 2 and 3 each have a class of this name. Another failure may be due to the missing data.
            boolean isOfClass = Causes.of(failure)
                    .anyMatch(one -> "InvalidDefinitionException".equals(one.getClass().getSimpleName()));
            return written != null || isOfClass && (isNoData || empty != null);
        }
    }

    private static boolean isUncompared(Class<?> type, FieldJson json) {
        if (Supertypes.include(type, ArgumentSubstitutes.STREAMS) || InputStreamSource.class.isAssignableFrom(type)
                || type.isAnnotationPresent(FunctionalInterface.class)) {
            return true;
        }
        boolean isExact = !Supertypes.isJdk(type) && !Modifier.isAbstract(type.getModifiers()) && !type.isEnum();
        return isExact && Scalars.of(type) == null && !ArgumentSnapshot.isBean(type)
                && !Supertypes.include(type, Set.of("java.util.Collection", "java.util.Map", "java.lang.CharSequence"))
                && ArgumentSubstitutes.substitute(type, FieldJson.JSON) == null
                && ArgumentSnapshot.dataClassOfType(type, json) == null;
    }

    private static Optional<Class<?>> find(ResolvableType root, Predicate<Class<?>> wanted, Predicate<Class<?>> opens,
                                           Predicate<DataClass.Member> follows) {
        Deque<ResolvableType> open = new ArrayDeque<>(List.of(root));
        Set<String> seen = new HashSet<>();
        while (!open.isEmpty() && seen.size() < MAX_TYPES) {
            ResolvableType type = open.remove();
            Class<?> raw = type.toClass();
            if (raw.isPrimitive() || raw == Class.class || !seen.add(type.toString())) {
                continue;
            }
            if (type.isArray()) {
                open.add(type.getComponentType());
            } else if (wanted.test(raw)) {
                return Optional.of(raw);
            } else if (opens.test(raw)) {
                open.addAll(Arrays.asList(type.getGenerics()));
                ArgumentSnapshot.membersOf(raw).stream().filter(follows)
                        .forEach(member -> open.add(ResolvableType.forField(member.field(), type)));
            }
        }
        return Optional.empty();
    }
}
