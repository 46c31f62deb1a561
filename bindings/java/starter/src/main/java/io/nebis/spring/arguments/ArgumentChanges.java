// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import io.nebis.spring.arguments.Captured.Place;
import io.nebis.spring.arguments.Captured.Role;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.LazyValues;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private record Change(String path, Place old, Place now) { }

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
        return findChanges().stream().map(Change::old).filter(place -> place.field() != null)
                .map(place -> new ChangedField(place.owner(), place.field(), place.value())).toList();
    }

    /** Returns the changes until now, which may be empty. */
    public byte[] write(long maxBytes) throws IOException {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (Change change : findChanges()) {
            String path = change.path();
            Place old = change.old();
            byte[] value = codec(path, old).write(change.now().value(), maxBytes);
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
        Map<String, Place[]> opened = new HashMap<>(Map.of("", before.root().places()));
        for (String line : new String(written, StandardCharsets.UTF_8).split("\n")) {
            String[] parts = line.split(" ", 3);
            Place place = placeAt(parts[0], opened);
            if (place != null && place.role() != Role.PASSAGE && hash(place).equals(parts[1])) {
                assign(place, codec(parts[0], place).read(parts[2].getBytes(StandardCharsets.UTF_8)));
            }
        }
    }

    /** Returns null if there is no such place. {@code opened} keeps the places in each value on the way. */
    private static Place placeAt(String path, Map<String, Place[]> opened) {
        String parent = path.substring(0, path.lastIndexOf('/', path.length() - 2) + 1);
        if (!opened.containsKey(parent)) {
            Place holder = placeAt(parent, opened);
            if (holder == null) {
                return null;
            }
            opened.put(parent, holder.content().places());
        }
        return named(path.substring(parent.length()), opened.get(parent));
    }

    private static Place named(String name, Place[] sorted) {
        int index = Arrays.binarySearch(sorted, Place.passage(name, null), Comparator.comparing(Place::name));
        return index < 0 ? null : sorted[index];
    }

    /** Returns the outermost places that have changed, sorted by path. */
    private List<Change> findChanges() {
        List<Change> changes = new ArrayList<>();
        addChanges("", before.root(), new ArgumentSnapshot(arguments, json).root(), changes);
        return changes;
    }

    /** Returns true if a field's owner was replaced. The change is then that of the place which holds the owner. */
    private static boolean addChanges(String path, Captured oldValue, Captured newValue, List<Change> changes) {
        boolean isReplaced = false;
        Place[] oldPlaces = oldValue.places();
        Place[] newPlaces = newValue.places();
        for (int i = 0; i < newPlaces.length; i++) {
            Place now = newPlaces[i];
            Place old = i < oldPlaces.length && oldPlaces[i].name().equals(now.name()) ? oldPlaces[i]
                    : named(now.name(), oldPlaces);
            if (old == null || old.content().isSame(now.content())) {
                continue;
            }
            int firstInside = changes.size();
            boolean isAssignable = old.role() != Role.PASSAGE && now.role() != Role.PASSAGE;
            boolean hasChanged = isAssignable && !isLazy(old.value())
                    && !old.content().text().equals(now.content().text());
            hasChanged |= addChanges(path + now.name(), old.content(), now.content(), changes);
            if (hasChanged && isAssignable && old.owner() == now.owner()) {
                changes.subList(firstInside, changes.size()).clear();
                changes.add(new Change(path + now.name(), old, now));
            } else {
                isReplaced |= hasChanged;
            }
        }
        return isReplaced;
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
        return ArgumentSnapshot.hash(place.content().text()).substring(0, HASH_DIGITS);
    }
}
