// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;
import org.springframework.data.domain.Slice;

/** Writes one value in the format of {@link FieldJson}. It refuses what {@link FieldReader} would refuse. */
final class FieldWriter {
    /** The number of a Java record while its components are written. A reader cannot refer to it yet. */
    private static final int INCOMPLETE = -1;

    private final AllowedClasses allowed;
    private final JsonGenerator out;
    private final BooleanSupplier tooLarge;
    private final boolean forStorage;
    private final Map<Object, Integer> objectNumbers = new IdentityHashMap<>(4);
    private final List<Class<?>> namedClasses = new ArrayList<>();
    private int objects;
    private int depth;

    FieldWriter(AllowedClasses allowed, JsonGenerator out, BooleanSupplier tooLarge, boolean forStorage) {
        this.allowed = allowed;
        this.out = out;
        this.tooLarge = tooLarge;
        this.forStorage = forStorage;
    }

    void write(Object value, Slot slot, boolean chosenByRecord) throws IOException, ReflectiveOperationException {
        if (++depth > FieldJson.MAX_DEPTH || tooLarge.getAsBoolean()) {
            throw new UnsupportedValueException(slot.declared, "is part of a value that is too deep or too large");
        }
        boolean plain = slot.declared == Object.class || value != null && value.getClass() == slot.declared;
        if (value == null) {
            out.writeNull();
        } else if (plain && value instanceof String text) {
            out.writeString(text);
        } else if (plain && value instanceof Integer number) {
            out.writeNumber(number);
        } else if (plain && value instanceof Boolean flag) {
            out.writeBoolean(flag);
        } else if (slot.declared == Long.class && value instanceof Long number) {
            out.writeNumber(number);
        } else {
            Object loaded = LazyValues.loaded(value);
            if (loaded == null) {
                throw new UnsupportedValueException(slot.declared, "has not been loaded");
            }
            writeTyped(loaded, slot, chosenByRecord);
        }
        depth--;
    }

    private void writeTyped(Object value, Slot slot, boolean chosenByRecord)
            throws IOException, ReflectiveOperationException {
        Slot.Binding binding = slot.bind(value.getClass());
        allowed.check(slot, binding, chosenByRecord);
        boolean named = binding.type != slot.implied;
        boolean chosen = chosenByRecord || named && binding.declaresTypes();
        if (!named && binding.data == null && !(value instanceof Map)) {
            writeContent(value, binding, chosen);
            return;
        }
        int number = objects++;
        out.writeStartObject();
        if (named) {
            writeClass(binding.type);
        }
        if (binding.data != null) {
            writeObject(value, number, binding, chosen);
        } else {
            out.writeFieldName(FieldJson.VALUE);
            writeContent(value, binding, chosen);
        }
        out.writeEndObject();
    }

    private void writeClass(Class<?> type) throws IOException {
        int number = namedClasses.indexOf(type);
        if (number >= 0) {
            out.writeNumberField(FieldJson.CLASS, number);
            return;
        }
        out.writeStringField(FieldJson.CLASS, type.getName());
        if (forStorage) {
            namedClasses.add(type);
        }
    }

    private void writeObject(Object value, int number, Slot.Binding binding, boolean chosen)
            throws IOException, ReflectiveOperationException {
        Integer earlier = objectNumbers.putIfAbsent(value, value instanceof Record ? INCOMPLETE : number);
        if (earlier != null) {
            if (earlier == INCOMPLETE) {
                throw new UnsupportedValueException(binding.type, "is a record that contains itself");
            }
            out.writeNumberField(FieldJson.REFERENCE, forStorage ? earlier : 0);
            return;
        }
        for (int i = 0; i < binding.members.length; i++) {
            DataClass.Member member = binding.data.members.get(i);
            if (binding.loadsInGetters && member.getter() != null && !member.hidden()) {
                member.getter().invoke(value);
            }
            Object content = member.field().get(value);
            boolean unloaded = member.hidden() && content != null && LazyValues.loaded(content) == null;
            out.writeFieldName(member.name());
            write(unloaded ? null : content, binding.members[i], chosen);
        }
        if (binding.data.hasElements()) {
            out.writeFieldName(FieldJson.VALUE);
            writeElements(value, binding.contents, chosen);
        }
        objectNumbers.put(value, forStorage ? number : null);
    }

    private void writeContent(Object value, Slot.Binding binding, boolean chosen)
            throws IOException, ReflectiveOperationException {
        switch (binding.form) {
            case SCALAR -> out.writeString(binding.scalar.format().apply(value));
            case ENUM -> out.writeString(((Enum<?>) value).name());
            case OPTIONAL -> writeElements(((Optional<?>) value).stream().toList(), binding.contents, chosen);
            case PAGE -> writeElements(List.of(StoredPage.of((Slice<?>) value)), binding.contents, chosen);
            default -> writeElements(value, binding.contents, chosen);
        }
    }

    private void writeElements(Object value, Slot[] slots, boolean chosen)
            throws IOException, ReflectiveOperationException {
        if (value instanceof SortedMap<?, ?> sorted && sorted.comparator() != null
                || value instanceof SortedSet<?> set && set.comparator() != null) {
            throw new UnsupportedValueException.HasComparator(value.getClass());
        }
        out.writeStartArray();
        if (value instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                write(entry.getKey(), slots[0], chosen);
                write(entry.getValue(), slots[1], chosen);
            }
        } else if (value instanceof Collection<?> collection) {
            for (Object element : collection) {
                write(element, slots[0], chosen);
            }
        } else {
            for (int i = 0; i < Array.getLength(value); i++) {
                write(Array.get(value, i), slots[0], chosen);
            }
        }
        out.writeEndArray();
    }
}
