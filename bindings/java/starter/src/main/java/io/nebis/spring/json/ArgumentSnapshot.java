// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.springframework.aop.SpringProxy;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.io.InputStreamSource;
import org.springframework.stereotype.Component;
import org.springframework.util.ClassUtils;
import org.springframework.util.CollectionUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The data in a call's arguments at one moment, as a text for each field. A replayed value has the same texts as the
 * original: they do not depend on the classes of collections and numbers, or on the order of sets and maps. Taking a
 * snapshot calls no getter of the application, and loads no lazy association.
 */
public final class ArgumentSnapshot {
    private static final int MAX_VALUES = 500_000;
    private static final Set<String> ASSOCIATIONS =
            Set.of("OneToOne", "OneToMany", "ManyToOne", "ManyToMany", "ElementCollection");
    /** The associations whose rows are usually inserted with their owner. */
    private static final Set<String> CHILDREN = Set.of("OneToOne", "OneToMany");

    private static final ClassValue<Optional<DataClass>> DATA_CLASSES = new ClassValue<>() {
        @Override
        protected Optional<DataClass> computeValue(Class<?> type) {
            try {
                return DataClass.isData(type) ? Optional.of(new DataClass(type)) : Optional.empty();
            } catch (ReflectiveOperationException | RuntimeException inaccessible) {
                return Optional.empty();
            }
        }
    };

    /**
     * An argument, or a field of an object in it.
     *
     * @param field null for an argument, like the owner
     * @param text the value, with each object's class in place of its fields
     * @param compared whether it is a part of the digest
     */
    record Place(Object owner, Field field, Object value, String text, boolean compared) { }

    private final FieldJson json;
    private final Set<Object> ancestors = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<String> skippedTypes = new TreeSet<>();
    /** By paths such as "0/lines/2/id/". */
    private SortedMap<String, Place> places = new TreeMap<>();
    private boolean hasTransientValues;
    private boolean hasUncomparedValues;
    private int values;

    /** An argument that cannot be read is left out, and named by {@link #skippedTypes}. */
    public ArgumentSnapshot(Object[] arguments, FieldJson json) {
        this.json = json;
        for (int i = 0; i < arguments.length; i++) {
            String path = i + "/";
            try {
                Object argument = arguments[i];
                places.put(path, new Place(null, null, argument, describe(argument, path, true), argument != null));
            } catch (RuntimeException | LinkageError unreadable) {
                places.keySet().removeIf(other -> other.startsWith(path));
                skippedTypes.add(arguments[i].getClass().getName());
            }
            values = 0;
        }
    }

    /** Returns a hash of the data. Unset fields are left out, so a deploy can add one. */
    public String digest() {
        return hash(comparedText());
    }

    /** Returns the classes whose values are not a part of the digest, apart from those of beans. */
    public Set<String> skippedTypes() {
        return skippedTypes;
    }

    /** Returns whether a field has a value that {@link FieldJson} does not store. */
    public boolean hasTransientValues() {
        return hasTransientValues;
    }

    /** Returns whether a field has a value that the digest leaves out, such as one with {@code @JsonIgnore}. */
    public boolean hasUncomparedValues() {
        return hasUncomparedValues;
    }

    SortedMap<String, Place> places() {
        return places;
    }

    static String hash(String text) {
        try {
            return ArgumentSubstitutes.digest(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String comparedText() {
        return places.entrySet().stream().filter(place -> place.getValue().compared())
                .map(place -> quote(place.getKey()) + quote(place.getValue().text())).collect(Collectors.joining());
    }

    private String describe(Object value, String path, boolean compared) {
        if (value == null) {
            return "null";
        }
        if (++values > MAX_VALUES || ancestors.size() > FieldJson.MAX_DEPTH) {
            throw new IllegalArgumentException("the argument is too large or too deep");
        }
        String scalar = scalarText(value);
        if (scalar != null) {
            return quote(scalar);
        }
        Object loaded = Objects.requireNonNullElse(LazyValues.loaded(value), value);
        if (!ancestors.add(loaded)) {
            return "cycle";
        }
        try {
            return LazyValues.loaded(loaded) == null ? describeSubstitute(loaded, compared)
                    : describeComposite(loaded, path, compared);
        } finally {
            ancestors.remove(loaded);
        }
    }

    static String scalarText(Object value) {
        if (value instanceof BigDecimal decimal) {
            return decimal.stripTrailingZeros().toString();
        }
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        Scalars.Scalar scalar = Scalars.of(value.getClass());
        if (scalar != null) {
            return scalar.format().apply(value);
        }
        boolean hasText = value instanceof CharSequence || value instanceof Path || value instanceof File
                || Supertypes.isJdk(value.getClass()) && BeanUtils.isSimpleValueType(value.getClass());
        return hasText ? value.toString() : null;
    }

    private String describeComposite(Object value, String path, boolean compared) {
        if (ArgumentSubstitutes.isLeftOut(value.getClass())) {
            if (compared && Supertypes.include(value.getClass(), ArgumentSubstitutes.STREAMS)) {
                skippedTypes.add(value.getClass().getName());
            }
            return "?";
        }
        if (value instanceof Optional<?> optional) {
            return describe(optional.orElse(null), path, compared);
        }
        if (value instanceof JsonNode tree) {
            return describeInline(FieldJson.JSON.convertValue(tree, Object.class), compared);
        }
        if (value instanceof Set<?> set) {
            return set.stream().map(element -> describeInline(element, compared)).sorted().toList().toString();
        }
        List<String> parts = new ArrayList<>();
        if (value instanceof Map<?, ?> map) {
            map.forEach((key, element) -> {
                String name = describeInline(key, compared);
                parts.add(name + "=" + describe(element, path + hash(name) + "/", compared));
            });
            Collections.sort(parts);
        } else if (value instanceof Collection<?> || value.getClass().isArray()) {
            for (Object element : value instanceof Collection<?> all ? all : CollectionUtils.arrayToList(value)) {
                parts.add(describe(element, path + parts.size() + "/", compared));
            }
        } else {
            return describeObject(value, path, compared);
        }
        return parts.toString();
    }

    /** Returns a text that includes the fields, for a value that has no stable path. */
    private String describeInline(Object value, boolean compared) {
        SortedMap<String, Place> outer = places;
        places = new TreeMap<>();
        try {
            return describe(value, "", compared) + comparedText();
        } finally {
            places = outer;
        }
    }

    private String describeObject(Object value, String path, boolean compared) {
        DataClass data = dataClassOf(value, json);
        if (data == null) {
            return describeSubstitute(value, compared);
        }
        hasTransientValues |= data.hasTransientValue(value);
        data.members.forEach(member -> addField(value, member, path + member.name().getValue() + "/", compared));
        return ClassUtils.getUserClass(value).getSimpleName();
    }

    /** Returns null unless the value is described by its fields. */
    static DataClass dataClassOf(Object value, FieldJson json) {
        return value instanceof SpringProxy ? null : dataClassOfType(ClassUtils.getUserClass(value), json);
    }

    static DataClass dataClassOfType(Class<?> type, FieldJson json) {
        return type.isInterface() || !isValueClass(type, json) ? null : DATA_CLASSES.get(type).orElse(null);
    }

    /** A bean carries no data of a request. */
    static boolean isBean(Class<?> type) {
        return SpringProxy.class.isAssignableFrom(type) || AnnotatedElementUtils.hasAnnotation(type, Component.class);
    }

    static List<DataClass.Member> membersOf(Class<?> type) {
        return DATA_CLASSES.get(ClassUtils.getUserClass(type)).map(data -> data.members).orElse(List.of());
    }

    static boolean isAssociation(Field field) {
        return field.isSynthetic() || hasAnnotation(field, ASSOCIATIONS);
    }

    /** Returns false for an association that leads away from an entity and its children. */
    static boolean leadsToOwnData(Field field) {
        return !isAssociation(field) || hasAnnotation(field, CHILDREN);
    }

    /** A library's class without {@code equals} is a service, such as a client, whose fields change by themselves. */
    private static boolean isValueClass(Class<?> type, FieldJson json) {
        return ArgumentSubstitutes.substitute(type, FieldJson.JSON) == null && (json.isApplication(type)
                || ReflectionUtils.findMethod(type, "equals", Object.class).getDeclaringClass() != Object.class);
    }

    private void addField(Object owner, DataClass.Member member, String path, boolean ownerIsCompared) {
        Field field = member.field();
        Object value = ReflectionUtils.getField(field, owner);
        // Whether an association is loaded differs between attempts.
        if (isAssociation(field)) {
            if (hasAnnotation(field, CHILDREN)) {
                describe(value, path, false);
            }
            return;
        }
        boolean compared = ownerIsCompared && !member.hidden() && !Modifier.isTransient(field.getModifiers());
        String text = describe(value, path, compared);
        hasUncomparedValues |= !compared && !DataClass.isUnset(field, value);
        places.put(path, new Place(owner, field, value, text, compared && !DataClass.isUnset(field, value)));
    }

    /** Describes a message by its payload, or an entity that is not loaded by its id. */
    private String describeSubstitute(Object value, boolean compared) {
        boolean needsReading = value instanceof InputStreamSource || value instanceof Collection;
        ArgumentSubstitutes.Substitute substitute =
                needsReading ? null : ArgumentSubstitutes.substitute(value.getClass(), FieldJson.JSON);
        if (substitute == null) {
            if (compared && !isBean(value.getClass())) {
                skippedTypes.add(value.getClass().getName());
            }
            return "?";
        }
        try {
            return describeInline(substitute.of(value), compared);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean hasAnnotation(Field field, Set<String> names) {
        for (Annotation annotation : field.getAnnotations()) {
            if (names.contains(annotation.annotationType().getSimpleName())) {
                return true;
            }
        }
        return false;
    }

    private static String quote(String text) {
        return text.length() + ":" + text;
    }
}
