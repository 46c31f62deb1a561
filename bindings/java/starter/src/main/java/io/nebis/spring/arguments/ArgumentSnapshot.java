// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.databind.JsonNode;
import io.nebis.spring.arguments.Captured.Place;
import io.nebis.spring.arguments.Captured.Role;
import io.nebis.spring.json.DataClass;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.LazyValues;
import io.nebis.spring.json.Scalars;
import io.nebis.spring.support.Supertypes;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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

    private static final ClassValue<Boolean> HAS_SUBSTITUTE = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return ArgumentSubstitutes.substitute(type, FieldJson.JSON) != null;
        }
    };

    /** Says how the objects of a class are read, so that the class is examined only once. */
    private enum Form { IMMUTABLE, SCALAR, LAZY, LEFT_OUT, OPTIONAL, TREE, SET, MAP, SEQUENCE, OBJECT }

    private static final ClassValue<Form> FORMS = new ClassValue<>() {
        @Override
        protected Form computeValue(Class<?> type) {
            if (isScalar(type)) {
                return Scalars.isImmutable(type) || Enum.class.isAssignableFrom(type) ? Form.IMMUTABLE : Form.SCALAR;
            }
            return LazyValues.of(type) == LazyValues.NONE ? compositeForm(type) : Form.LAZY;
        }
    };

    /**
     * A field that is read.
     *
     * @param position its index among those of its class, when they are sorted by name
     * @param role the most that it counts for
     */
    private record ReadField(Field field, String name, int position, Role role, Object unset) { }

    private record Layout(DataClass data, String className, ReadField[] fields) { }

    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            DataClass data = DATA_CLASSES.get(type).orElseThrow();
            List<DataClass.Member> read = data.members.stream().filter(one -> leadsToOwnData(one.field())).toList();
            List<String> names = read.stream().map(member -> member.name().getValue() + "/").toList();
            List<String> sorted = names.stream().sorted().toList();
            ReadField[] fields = new ReadField[read.size()];
            for (int i = 0; i < fields.length; i++) {
                Field field = read.get(i).field();
                boolean counts = !read.get(i).hidden() && !Modifier.isTransient(field.getModifiers());
                // Whether an association is loaded differs between attempts.
                Role role = isAssociation(field) ? Role.PASSAGE : counts ? Role.COMPARED : Role.UNCOMPARED;
                fields[i] = new ReadField(field, names.get(i), sorted.indexOf(names.get(i)), role,
                        DataClass.unsetValue(field));
            }
            return new Layout(data, type.getSimpleName(), fields);
        }
    };

    private final FieldJson json;
    private final List<Object> ancestors = new ArrayList<>();
    /** Which classes are data depends on the application's packages, so this is not shared. */
    private final Map<Class<?>, Optional<Layout>> layouts = new IdentityHashMap<>();
    private final Set<String> skippedTypes = new TreeSet<>();
    private final Captured root;
    private boolean hasTransientValues;
    private boolean hasUncomparedValues;
    private int values;

    /** An argument that cannot be read is left out, and named by {@link #skippedTypes}. */
    public ArgumentSnapshot(Object[] arguments, FieldJson json) {
        this.json = json;
        List<Place> places = new ArrayList<>();
        for (int i = 0; i < arguments.length; i++) {
            Object argument = arguments[i];
            try {
                places.add(new Place(i + "/", argument == null ? Role.UNCOMPARED : Role.COMPARED, null, null, argument,
                        capture(argument, true)));
            } catch (RuntimeException | LinkageError unreadable) {
                skippedTypes.add(argument.getClass().getName());
            }
            values = 0;
        }
        places.sort(Comparator.comparing(Place::name));
        root = new Captured.Fields("", places.toArray(Place[]::new));
    }

    /** Returns a hash of the data. Unset fields are left out, so a deploy can add one. */
    public String digest() {
        MessageDigest sha256 = ArgumentSubstitutes.sha256();
        root.writeCompared(piece -> sha256.update(piece.getBytes(StandardCharsets.UTF_8)));
        return HexFormat.of().formatHex(sha256.digest());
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

    /** Returns the value whose places are the arguments. */
    Captured root() {
        return root;
    }

    static String hash(String text) {
        return HexFormat.of().formatHex(ArgumentSubstitutes.sha256().digest(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns null unless the value is a scalar. */
    static String scalarText(Object value) {
        if (value instanceof String text) {
            return text;
        }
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
        return isScalar(value.getClass()) ? value.toString() : null;
    }

    private static boolean isScalar(Class<?> type) {
        return BigDecimal.class.isAssignableFrom(type) || Enum.class.isAssignableFrom(type) || Scalars.of(type) != null
                || CharSequence.class.isAssignableFrom(type) || Path.class.isAssignableFrom(type)
                || File.class.isAssignableFrom(type) || Supertypes.isJdk(type) && BeanUtils.isSimpleValueType(type);
    }

    private static Form compositeForm(Class<?> type) {
        if (ArgumentSubstitutes.isLeftOut(type)) {
            return Form.LEFT_OUT;
        }
        if (type == Optional.class) {
            return Form.OPTIONAL;
        }
        if (JsonNode.class.isAssignableFrom(type)) {
            return Form.TREE;
        }
        if (Set.class.isAssignableFrom(type)) {
            return Form.SET;
        }
        if (Map.class.isAssignableFrom(type)) {
            return Form.MAP;
        }
        return Collection.class.isAssignableFrom(type) || type.isArray() ? Form.SEQUENCE : Form.OBJECT;
    }

    private Captured capture(Object value, boolean compared) {
        if (value == null) {
            return Captured.NULL;
        }
        if (++values > MAX_VALUES || ancestors.size() > FieldJson.MAX_DEPTH) {
            throw new IllegalArgumentException("the argument is too large or too deep");
        }
        Form form = FORMS.get(value.getClass());
        // A text may be made later only if that cannot fail. Stripping zeros can overflow a negative scale.
        if (form == Form.IMMUTABLE && !(value instanceof BigDecimal decimal && decimal.scale() < 0)) {
            return new Captured.Scalar(value);
        }
        String scalar = form == Form.IMMUTABLE || form == Form.SCALAR ? scalarText(value) : null;
        return scalar != null ? new Captured.Scalar(scalar) : captureUnlessCycle(value, form, compared);
    }

    private Captured captureUnlessCycle(Object value, Form form, boolean compared) {
        boolean isPlain = form != Form.LAZY && form != Form.SCALAR;
        Object loaded = isPlain ? value : Objects.requireNonNullElse(LazyValues.loaded(value), value);
        for (Object ancestor : ancestors) {
            if (ancestor == loaded) {
                return Captured.CYCLE;
            }
        }
        ancestors.add(loaded);
        try {
            if (isPlain) {
                return captureComposite(loaded, form, compared);
            }
            return LazyValues.loaded(loaded) == null ? captureSubstitute(loaded, compared)
                    : captureComposite(loaded, compositeForm(loaded.getClass()), compared);
        } finally {
            ancestors.removeLast();
        }
    }

    private Captured captureComposite(Object value, Form form, boolean compared) {
        return switch (form) {
            case LEFT_OUT -> {
                if (compared && Supertypes.include(value.getClass(), ArgumentSubstitutes.STREAMS)) {
                    skippedTypes.add(value.getClass().getName());
                }
                yield Captured.UNKNOWN;
            }
            case OPTIONAL -> capture(((Optional<?>) value).orElse(null), compared);
            case TREE -> captureInline(FieldJson.JSON.convertValue(value, Object.class), compared);
            case SET -> captureSet((Set<?>) value, compared);
            case MAP -> captureMap((Map<?, ?>) value, compared);
            case SEQUENCE -> captureSequence(
                    value instanceof Collection<?> all ? all : CollectionUtils.arrayToList(value), compared);
            default -> captureObject(value, compared);
        };
    }

    private Captured captureSet(Set<?> set, boolean compared) {
        List<Captured> elements = new ArrayList<>();
        set.forEach(element -> elements.add(captureInline(element, compared)));
        return new Captured.Unordered(elements);
    }

    private Captured captureMap(Map<?, ?> map, boolean compared) {
        List<Captured> keys = new ArrayList<>();
        List<Captured> elements = new ArrayList<>();
        map.forEach((key, element) -> {
            keys.add(captureInline(key, compared));
            elements.add(capture(element, compared));
        });
        return new Captured.Mapping(keys, elements);
    }

    private Captured captureSequence(Collection<?> all, boolean compared) {
        List<Captured> elements = new ArrayList<>();
        for (Object element : all) {
            elements.add(capture(element, compared));
        }
        return new Captured.Sequence(elements);
    }

    private Captured captureInline(Object value, boolean compared) {
        return Captured.Inline.of(capture(value, compared));
    }

    private Captured captureObject(Object owner, boolean compared) {
        Layout layout = layoutOf(owner);
        if (layout == null) {
            return captureSubstitute(owner, compared);
        }
        hasTransientValues |= layout.data().hasTransientValue(owner);
        Place[] places = new Place[layout.fields().length];
        for (ReadField read : layout.fields()) {
            Object value = ReflectionUtils.getField(read.field(), owner);
            boolean counts = compared && read.role() == Role.COMPARED;
            Captured content = capture(value, counts);
            Role role = read.role();
            if (role != Role.PASSAGE) {
                boolean isSet = value != null && (read.unset() == null || !read.unset().equals(value));
                hasUncomparedValues |= isSet && !counts;
                role = isSet && counts ? Role.COMPARED : Role.UNCOMPARED;
            }
            places[read.position()] = new Place(read.name(), role, owner, read.field(), value, content);
        }
        return new Captured.Fields(layout.className(), places);
    }

    private Layout layoutOf(Object value) {
        Optional<Layout> known = layouts.get(value.getClass());
        if (known == null) {
            known = Optional.ofNullable(dataClassOf(value, json))
                    .map(data -> LAYOUTS.get(ClassUtils.getUserClass(value)));
            layouts.put(value.getClass(), known);
        }
        return known.orElse(null);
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

    public static List<DataClass.Member> membersOf(Class<?> type) {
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
        return !HAS_SUBSTITUTE.get(type) && (json.isApplication(type)
                || ReflectionUtils.findMethod(type, "equals", Object.class).getDeclaringClass() != Object.class);
    }

    /** Captures a message by its payload, or an entity that is not loaded by its id. */
    private Captured captureSubstitute(Object value, boolean compared) {
        boolean needsReading = value instanceof InputStreamSource || value instanceof Collection;
        ArgumentSubstitutes.Substitute substitute =
                needsReading ? null : ArgumentSubstitutes.substitute(value.getClass(), FieldJson.JSON);
        if (substitute == null) {
            if (compared && !isBean(value.getClass())) {
                skippedTypes.add(value.getClass().getName());
            }
            return Captured.UNKNOWN;
        }
        try {
            return captureInline(substitute.of(value), compared);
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
}
