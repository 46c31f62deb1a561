// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import io.nebis.spring.json.ArgumentSnapshot.Place;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Stores what a step has changed in its arguments, such as a generated id, and repeats that in a replay. Each change
 * is a line with the field's path, the hash of its old value, and its new value in the format of {@link FieldJson}.
 */
public final class ArgumentChanges {
    private static final int HASH_DIGITS = 16;

    /** A field that a step has assigned. */
    public record ChangedField(Object owner, Field field, Object oldValue) { }

    private final Method method;
    private final Class<?> targetClass;
    private final Object[] arguments;
    private final FieldJson json;
    private final ArgumentSnapshot before;

    /** Create it before the step runs. */
    public ArgumentChanges(Method method, Class<?> targetClass, Object[] arguments, FieldJson json) {
        this.method = method;
        this.targetClass = targetClass;
        this.arguments = arguments;
        this.json = json;
        before = new ArgumentSnapshot(arguments, json);
    }

    /** Returns the arguments as they were passed. */
    public ArgumentSnapshot before() {
        return before;
    }

    /** Returns the fields that have another value now. */
    public List<ChangedField> changedFields() {
        return findChanges().keySet().stream().map(before.places()::get).filter(place -> place.field() != null)
                .map(place -> new ChangedField(place.owner(), place.field(), place.value())).toList();
    }

    /** Returns the changes until now, which may be empty. */
    public byte[] write(long maxBytes) throws IOException {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (Map.Entry<String, Place> change : findChanges().entrySet()) {
            String path = change.getKey();
            Place old = before.places().get(path);
            byte[] value = codec(path, old).write(change.getValue().value(), maxBytes);
            if (value != null) {
                lines.writeBytes((path + " " + hash(old) + " ").getBytes(StandardCharsets.UTF_8));
                lines.writeBytes(value);
                lines.write('\n');
            }
            if (value == null || lines.size() > maxBytes) {
                throw new IOException("the new value of the argument " + path + " is too large, or is not data");
            }
        }
        return lines.toByteArray();
    }

    /** Repeats the changes. A field that no longer has its old value stays, because it was loaded again since. */
    public void restore(byte[] written) throws IOException {
        for (String line : new String(written, StandardCharsets.UTF_8).split("\n")) {
            String[] parts = line.split(" ", 3);
            Place place = before.places().get(parts[0]);
            if (place != null && hash(place).equals(parts[1])) {
                assign(place, codec(parts[0], place).read(parts[2].getBytes(StandardCharsets.UTF_8)));
            }
        }
    }

    /** Returns the outermost places that have changed, as they are now. */
    private SortedMap<String, Place> findChanges() {
        SortedMap<String, Place> after = new ArgumentSnapshot(arguments, json).places();
        SortedMap<String, Place> changes = new TreeMap<>();
        after.forEach((path, now) -> {
            Place old = before.places().get(path);
            if (old == null || old.text().equals(now.text()) || isLazy(old.value())) {
                return;
            }
            String changed = path;
            // If the field's owner was replaced, the change is that of the place which holds the owner.
            while (!hasSameOwner(before.places().get(changed), after.get(changed))) {
                changed = parentOf(changed);
            }
            changes.put(changed, after.get(changed));
        });
        changes.keySet().removeIf(path -> Stream.iterate(parentOf(path), outer -> !outer.isEmpty(),
                ArgumentChanges::parentOf).anyMatch(changes::containsKey));
        return changes;
    }

    private static boolean hasSameOwner(Place old, Place now) {
        return old != null && now != null && old.owner() == now.owner();
    }

    private static String parentOf(String path) {
        return path.substring(0, path.lastIndexOf('/', path.length() - 2) + 1);
    }

    /** Loading a value does not change it. */
    private static boolean isLazy(Object value) {
        return value != null && LazyValues.of(value.getClass()) != LazyValues.NONE;
    }

    private FieldJson.Codec codec(String path, Place place) {
        Type type = place.field() != null ? place.field().getGenericType()
                : method.getGenericParameterTypes()[Integer.parseInt(path.replace("/", ""))];
        return json.codec(type, place.field() != null ? place.owner().getClass() : targetClass,
                targetClass.getClassLoader());
    }

    @SuppressWarnings("unchecked")
    private static void assign(Place place, Object value) throws IOException {
        if (place.field() != null && !Modifier.isFinal(place.field().getModifiers())) {
            ReflectionUtils.setField(place.field(), place.owner(), value);
        } else if (place.value() instanceof Map<?, ?> map) {
            map.clear();
            ((Map<Object, Object>) map).putAll((Map<?, ?>) value);
        } else if (place.value() instanceof Collection<?> collection) {
            collection.clear();
            ((Collection<Object>) collection).addAll((Collection<?>) value);
        } else if (ObjectUtils.isArray(place.value())) {
            System.arraycopy(value, 0, place.value(), 0, Array.getLength(value));
        } else {
            throw new IOException("the changed argument cannot be assigned");
        }
    }

    private static String hash(Place place) {
        return ArgumentSnapshot.hash(place.text()).substring(0, HASH_DIGITS);
    }
}
