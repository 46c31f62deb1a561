// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.nebis.spring.support.Supertypes;
import java.io.IOException;
import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** Reads one value in the format of {@link FieldJson}. It calls no setter, and ignores fields that no longer exist. */
final class FieldReader {
    private final AllowedClasses allowed;
    private final ClassLoader loader;
    private final List<JsonNode> objectNodes = new ArrayList<>();
    private final List<String> classNames = new ArrayList<>();
    private final Map<String, Class<?>> classes = new HashMap<>();
    private final Map<JsonNode, Object> objects = new IdentityHashMap<>(2);
    private final Set<JsonNode> incomplete = Collections.newSetFromMap(new IdentityHashMap<>(2));
    /** In a cycle, an element's hash code may depend on fields that are read after its set or map. */
    private final List<Runnable> refills = new ArrayList<>();
    private JsonNode root;
    private boolean cyclic;
    private int depth;

    FieldReader(AllowedClasses allowed, ClassLoader loader) {
        this.allowed = allowed;
        this.loader = loader;
    }

    Object readDocument(JsonNode document, Slot slot, boolean chosenByRecord)
            throws IOException, ReflectiveOperationException {
        root = document;
        Object value = read(document, slot, chosenByRecord);
        refills.forEach(Runnable::run);
        return value;
    }

    /** Most documents refer to nothing by its number, and need no index. */
    private <T> T numbered(List<T> all, JsonNode number) {
        if (objectNodes.isEmpty()) {
            index(root);
        }
        return all.get(number.asInt(-1));
    }

    /** The first occurrence of an object or a class may be in a field that no longer exists. */
    private void index(JsonNode node) {
        if (node.isObject()) {
            objectNodes.add(node);
            if (node.path(FieldJson.CLASS).isTextual()) {
                classNames.add(node.get(FieldJson.CLASS).textValue());
            }
        }
        node.forEach(this::index);
    }

    private Object read(JsonNode node, Slot slot, boolean chosenByRecord)
            throws IOException, ReflectiveOperationException {
        if (node.isNull()) {
            return null;
        }
        if (slot.declared == String.class && node.isTextual()) {
            return node.textValue();
        }
        if (slot.declared == Integer.class && node.isInt()) {
            return node.intValue();
        }
        if (slot.declared == Long.class && (node.isInt() || node.isLong())) {
            return node.longValue();
        }
        if (++depth > FieldJson.MAX_DEPTH) {
            throw new UnsupportedValueException(slot.declared, "is nested too deeply");
        }
        Slot.Binding binding = slot.bind(classOf(node, slot));
        allowed.check(slot, binding, chosenByRecord);
        boolean chosen = chosenByRecord || binding.type != slot.implied && binding.declaresTypes();
        Object value;
        if (binding.data != null) {
            JsonNode reference = node.get(FieldJson.REFERENCE);
            value = readObject(reference == null ? node : numbered(objectNodes, reference), binding, chosen);
        } else {
            require(node.has(FieldJson.CLASS) || node.isObject() == Map.class.isAssignableFrom(binding.type), binding);
            value = readContent(node.isObject() ? node.path(FieldJson.VALUE) : node, binding, chosen);
        }
        require(slot.declared.isInstance(value), binding);
        depth--;
        return value;
    }

    private Class<?> classOf(JsonNode node, Slot slot) throws UnsupportedValueException {
        JsonNode named = node.get(FieldJson.CLASS);
        if (named != null) {
            Class<?> type = classes.computeIfAbsent(named.isInt() ? numbered(classNames, named) : named.asText(),
                    name -> Supertypes.loadSubtype(name, Object.class, loader));
            if (type == null) {
                throw new UnsupportedValueException(slot.declared, "was stored as a class that does not exist here");
            }
            return type;
        }
        if (slot.declared != Object.class || node.isContainerNode()) {
            return slot.implied;
        }
        return node.isNumber() ? Integer.class : node.isBoolean() ? Boolean.class : String.class;
    }

    private Object readObject(JsonNode node, Slot.Binding binding, boolean chosen)
            throws IOException, ReflectiveOperationException {
        if (objects.containsKey(node)) {
            cyclic |= incomplete.contains(node);
            return objects.get(node);
        }
        DataClass data = binding.data;
        require(node.isObject() && node.has(FieldJson.VALUE) == data.hasElements(), binding);
        Object object = binding.type.isRecord() ? null : data.create(!chosen);
        objects.put(node, object);
        incomplete.add(node);
        Object[] values = new Object[binding.members.length];
        for (int i = 0; i < values.length; i++) {
            DataClass.Member member = data.members.get(i);
            JsonNode stored = node.get(member.name().getValue());
            for (int alias = 0; stored == null && alias < member.aliases().size(); alias++) {
                stored = node.get(member.aliases().get(alias));
            }
            values[i] = stored == null ? null : read(stored, binding.members[i], chosen);
            if (values[i] == null && member.field().getType().isPrimitive()) {
                values[i] = Array.get(Array.newInstance(member.field().getType(), 1), 0);
            }
            if (object != null && stored != null) {
                member.field().set(object, values[i]);
            }
        }
        if (object == null) {
            object = data.createRecord(values);
            objects.put(node, object);
        } else if (data.hasElements()) {
            fill(object, readElements(node.get(FieldJson.VALUE), binding, chosen), data);
        }
        incomplete.remove(node);
        return object;
    }

    /** Returns null if the content does not fit the class. */
    private Object readContent(JsonNode node, Slot.Binding binding, boolean chosen)
            throws IOException, ReflectiveOperationException {
        if (binding.form == Slot.Form.SCALAR) {
            return node.isValueNode() ? binding.scalar.parse().apply(node.asText()) : null;
        }
        if (binding.form == Slot.Form.ENUM) {
            return Arrays.stream(binding.type.getEnumConstants())
                    .filter(constant -> ((Enum<?>) constant).name().equals(node.textValue())).findFirst().orElse(null);
        }
        List<Object> elements = readElements(node, binding, chosen);
        return switch (binding.form) {
            case OPTIONAL -> elements.size() > 1 ? null : elements.stream().findFirst();
            case PAGE -> ((StoredPage<?>) elements.get(0)).restore();
            case ARRAY -> {
                Object array = Array.newInstance(binding.type.getComponentType(), elements.size());
                for (int i = 0; i < elements.size(); i++) {
                    Array.set(array, i, elements.get(i));
                }
                yield array;
            }
            default -> fill(Containers.factory(binding.type).get(), elements, null);
        };
    }

    private List<Object> readElements(JsonNode node, Slot.Binding binding, boolean chosen)
            throws IOException, ReflectiveOperationException {
        require(node.isArray() && node.size() % binding.contents.length == 0, binding);
        List<Object> elements = new ArrayList<>(node.size());
        for (int i = 0; i < node.size(); i++) {
            elements.add(read(node.get(i), binding.contents[i % binding.contents.length], chosen));
        }
        return elements;
    }

    private Object fill(Object container, List<Object> elements, DataClass subclass) {
        if (cyclic && !(container instanceof List)) {
            refills.add(() -> replaceElements(container, elements, subclass));
        }
        try {
            replaceElements(container, elements, subclass); // a record's constructor may copy it before the refill
        } catch (RuntimeException e) {
            if (!cyclic) {
                throw e;
            }
        }
        return container;
    }

    @SuppressWarnings("unchecked")
    private static void replaceElements(Object container, List<Object> elements, DataClass subclass) {
        if (container instanceof Map<?, ?> map) {
            if (!map.isEmpty()) {
                map.clear();
            }
            BiConsumer<Object, Object> put = subclass == null ? ((Map<Object, Object>) map)::put
                    : (key, value) -> subclass.insert(map, key, value);
            for (int i = 0; i < elements.size(); i += 2) {
                put.accept(elements.get(i), elements.get(i + 1));
            }
            return;
        }
        Collection<Object> collection = (Collection<Object>) container;
        if (!collection.isEmpty()) {
            collection.clear();
        }
        elements.forEach(subclass == null ? collection::add : element -> subclass.insert(collection, element));
    }

    private static void require(boolean fits, Slot.Binding binding) throws UnsupportedValueException {
        if (!fits) {
            throw new UnsupportedValueException(binding.type, "does not fit what was stored in its place");
        }
    }
}
