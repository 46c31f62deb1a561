// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import io.nebis.spring.json.DataClass;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.support.Supertypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;

/**
 * What a method has filled into its arguments: unset fields such as a generated id, new entries of a map or of Spring's
 * model, and elements at the end of a list. Each is stored as a line with its path and its value in the format of
 * {@link FieldJson}.
 *
 * <p>A value that replaces another is left out. It may be a password's hash, and in a replay it could undo a later
 * change. So is an entity that already has its row, because JPA would write what a replay has set.
 */
public final class FilledFields extends ArgumentWalk {
    private static final Set<String> MODELS = Set.of("org.springframework.ui.Model", "org.springframework.ui.ModelMap");
    private static final String JPA = "jakarta.persistence.";
    /** The last level of a collection's new elements. */
    private static final String ADDED = "+";
    private static final long MAX_VALUE_BYTES = 256L << 20;
    private static final ClassValue<Boolean> IS_MODEL = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return Supertypes.include(type, MODELS);
        }
    };
    private static final ClassValue<List<Field>> SIGNS_OF_ROW = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return signsOfRow(type);
        }
    };

    private record Unset(Object owner, Field field) { }

    private record Entries(Map<Object, Object> map, Map<?, ?> before) { }

    private record Elements(Collection<Object> collection, int sizeBefore) { }

    private final FieldJson json;
    private final Class<?> targetClass;
    private final Map<String, Unset> fields = new LinkedHashMap<>();
    private final Map<String, Entries> maps = new LinkedHashMap<>();
    private final Map<String, Elements> collections = new LinkedHashMap<>();

    /** Create it before the method and its advice run. An argument that is not hashed may be the caller's login. */
    public FilledFields(Object[] arguments, boolean[] hashed, Class<?> targetClass, FieldJson json) {
        super(json);
        this.json = json;
        this.targetClass = targetClass;
        for (int i = 0; i < arguments.length; i++) {
            if (hashed[i] || arguments[i] instanceof Map<?, ?> map && isModel(map)) {
                walk(arguments[i], Integer.toString(i));
            }
        }
    }

    /**
     * Returns what has been filled in until now, without what is not data. Returns null if that exceeds the limit, or
     * if a view needs a part of the model that cannot be stored.
     */
    public byte[] write(long maxBytes, boolean needsModel) {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        fields.forEach((path, unset) -> {
            Object value = ReflectionUtils.getField(unset.field(), unset.owner());
            // A reference to another part of the arguments would be restored as a copy.
            if (!DataClass.isUnset(unset.field(), value) && !hasVisited(value)) {
                addLine(lines, path, codec(unset), value);
            }
        });
        collections.forEach((path, old) -> {
            if (old.collection().size() > old.sizeBefore()) {
                addLine(lines, path + ADDED, codec(Object.class, targetClass),
                        new ArrayList<>(old.collection().stream().skip(old.sizeBefore()).toList()));
            }
        });
        boolean lacksModel = false;
        for (Map.Entry<String, Entries> old : maps.entrySet()) {
            lacksModel |= !addEntries(lines, old.getKey(), old.getValue()) && isModel(old.getValue().map());
        }
        return !isComplete() || lines.size() > maxBytes || needsModel && lacksModel ? null : lines.toByteArray();
    }

    /** Fills in the same. A field that had a value in this call's arguments, or no longer exists, is skipped. */
    public void restore(byte[] written) throws IOException {
        for (String line : new String(written, StandardCharsets.UTF_8).split("\n")) {
            String[] parts = line.split(" ", 2);
            byte[] value = parts[1].getBytes(StandardCharsets.UTF_8);
            int last = parts[0].lastIndexOf('/') + 1;
            String parent = parts[0].substring(0, last);
            String name = parts[0].substring(last);
            Unset unset = fields.get(parts[0]);
            if (unset != null) {
                ReflectionUtils.setField(unset.field(), unset.owner(), codec(unset).read(value));
            } else if (maps.containsKey(parent)) {
                restoreEntry(maps.get(parent), URLDecoder.decode(name, StandardCharsets.UTF_8), value);
            } else if (ADDED.equals(name) && collections.containsKey(parent)) {
                restoreElements(collections.get(parent), value);
            }
        }
    }

    @Override
    boolean object(Object object, DataClass data, String path) {
        if (SIGNS_OF_ROW.get(object.getClass()).stream()
                .anyMatch(sign -> !DataClass.isUnset(sign, ReflectionUtils.getField(sign, object)))) {
            return false;
        }
        for (DataClass.Member member : data.members) {
            Field field = member.field();
            if (!Modifier.isFinal(field.getModifiers()) && !ArgumentSnapshot.isAssociation(field)
                    && DataClass.isUnset(field, ReflectionUtils.getField(field, object))) {
                fields.put(path + member.name().getValue(), new Unset(object, field));
            }
        }
        return true;
    }

    @Override
    @SuppressWarnings("unchecked") // only what was stored from the same place is added
    boolean container(Object container, String path) {
        if (container instanceof Map<?, ?> map) {
            boolean isData = !ArgumentSubstitutes.isLeftOut(map.getClass());
            if (isData || isModel(map)) {
                maps.put(path, new Entries((Map<Object, Object>) map, new HashMap<>(map)));
            }
            return isData && map.keySet().stream().allMatch(key -> key instanceof String || key instanceof Number);
        }
        Collection<Object> collection = (Collection<Object>) container;
        if (collection instanceof List || collection.isEmpty()) {
            collections.put(path, new Elements(collection, collection.size()));
        }
        return collection instanceof List;
    }

    /** Returns false if an entry cannot be stored. */
    private boolean addEntries(ByteArrayOutputStream lines, String path, Entries old) {
        boolean hasAll = true;
        for (Map.Entry<Object, Object> entry : old.map().entrySet()) {
            if (entry.getKey() instanceof String key && entry.getValue() != null
                    && entry.getValue() != old.before().get(key) && mayFill(old, key)) {
                hasAll &= addLine(lines, path + level(key).replace("/", ""), codec(Object.class, targetClass),
                        entry.getValue());
            }
        }
        return hasAll;
    }

    private void restoreEntry(Entries old, String key, byte[] value) throws IOException {
        if (mayFill(old, key)) {
            old.map().put(key, codec(Object.class, targetClass).read(value));
        }
    }

    private void restoreElements(Elements old, byte[] value) throws IOException {
        if (old.collection().size() == old.sizeBefore()) {
            old.collection().addAll((Collection<?>) codec(Object.class, targetClass).read(value));
        }
    }

    private static boolean mayFill(Entries old, String key) {
        return old.before().get(key) == null || isModel(old.map());
    }

    private static boolean isModel(Map<?, ?> map) {
        return IS_MODEL.get(map.getClass());
    }

    /** Returns false if the value is not data. */
    private static boolean addLine(ByteArrayOutputStream lines, String path, FieldJson.Codec codec, Object value) {
        byte[] written = codec.write(value, MAX_VALUE_BYTES);
        if (written != null) {
            lines.writeBytes((path + " ").getBytes(StandardCharsets.UTF_8));
            lines.writeBytes(written);
            lines.write('\n');
        }
        return written != null;
    }

    private FieldJson.Codec codec(Unset unset) {
        return codec(unset.field().getGenericType(), unset.owner().getClass());
    }

    private FieldJson.Codec codec(Type type, Class<?> owner) {
        return json.codec(type, owner, targetClass.getClassLoader());
    }

    /** Like Spring Data, it asks the version if that can be null, because the application may assign the id. */
    private static List<Field> signsOfRow(Class<?> type) {
        if (!MergedAnnotations.from(type, MergedAnnotations.SearchStrategy.SUPERCLASS).isPresent(JPA + "Entity")) {
            return List.of();
        }
        List<Field> versions = fieldsWith(type, "Version").filter(field -> !field.getType().isPrimitive()).toList();
        return versions.isEmpty() ? Stream.concat(fieldsWith(type, "Id"), fieldsWith(type, "EmbeddedId")).toList()
                : versions;
    }

    private static Stream<Field> fieldsWith(Class<?> type, String annotation) {
        return ArgumentSnapshot.membersOf(type).stream().filter(member -> Stream.of(member.field(), member.getter())
                .anyMatch(element -> element != null && MergedAnnotations.from(element).isPresent(JPA + annotation)))
                .map(DataClass.Member::field);
    }
}
