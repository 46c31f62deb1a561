// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The fields of a protobuf message that are set, named as in the C++ adapter (nebis/detail/protobuf_json.hpp).
 * The hashes and keys of release 0.8.0 depend on it, so it must not change.
 */
final class ProtobufFields {
    /** Each level of Any copies its content, so deeper ones are compared by their bytes. */
    private static final int MAX_ANY_DEPTH = 8;

    /** An Any is unpacked if this file or one of its imports has the type. */
    private final FileDescriptor file;

    ProtobufFields(FileDescriptor file) {
        this.file = file;
    }

    static Object of(Object value) {
        Message message = (Message) value;
        return new ProtobufFields(message.getDescriptorForType().getFile()).fieldsOf(message, 0);
    }

    static String nameOf(FieldDescriptor field) {
        return field.isExtension() ? "[" + field.getFullName() + "]" : field.getName();
    }

    /** Returns null unless the message is an Any that can be unpacked. */
    Message contentOf(Message message, int anyDepth) {
        boolean isAny = "google.protobuf.Any".equals(message.getDescriptorForType().getFullName());
        return isAny && anyDepth < MAX_ANY_DEPTH ? unpack(message) : null;
    }

    private Map<String, Object> fieldsOf(Message message, int anyDepth) {
        Map<String, Object> fields = new TreeMap<>();
        Message content = contentOf(message, anyDepth);
        if (content != null) {
            fields.put("@type", content.getDescriptorForType().getFullName());
            fields.put("value", fieldsOf(content, anyDepth + 1));
            return fields;
        }
        message.getAllFields().forEach((field, value) -> fields.put(nameOf(field),
                field.isMapField() ? entriesOf((List<?>) value, anyDepth) : field.isRepeated()
                        ? ((List<?>) value).stream().map(element -> valueOf(field, element, anyDepth)).toList()
                        : valueOf(field, value, anyDepth)));
        if (!message.getUnknownFields().asMap().isEmpty()) {
            fields.put("@unknown", text(message.getUnknownFields().toByteString()));
        }
        return fields;
    }

    private Map<String, Object> entriesOf(List<?> entries, int anyDepth) {
        Map<String, Object> sorted = new TreeMap<>();
        for (Object element : entries) {
            Message entry = (Message) element;
            FieldDescriptor key = entry.getDescriptorForType().findFieldByNumber(1);
            FieldDescriptor value = entry.getDescriptorForType().findFieldByNumber(2);
            sorted.put(valueOf(key, entry.getField(key), anyDepth).toString(),
                    valueOf(value, entry.getField(value), anyDepth));
        }
        return sorted;
    }

    /** A long is text, so that no reader of the JSON rounds it. So is a real number, whose zero has a sign. */
    private Object valueOf(FieldDescriptor field, Object value, int anyDepth) {
        return switch (field.getType()) {
            case MESSAGE, GROUP -> fieldsOf((Message) value, anyDepth);
            case BYTES -> text((ByteString) value);
            case ENUM -> value instanceof EnumValueDescriptor constant ? constant.getNumber() : value;
            case UINT32, FIXED32 -> Integer.toUnsignedLong((Integer) value);
            case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
            case INT64, SINT64, SFIXED64 -> value.toString();
            case FLOAT, DOUBLE -> Double.toHexString(((Number) value).doubleValue());
            default -> value;
        };
    }

    /** Returns null if the content cannot be read. */
    private Message unpack(Message any) {
        String url = (String) any.getField(any.getDescriptorForType().findFieldByName("type_url"));
        Descriptor type = findType(url.substring(url.lastIndexOf('/') + 1));
        try {
            return type == null ? null : DynamicMessage.newBuilder(type)
                    .mergeFrom((ByteString) any.getField(any.getDescriptorForType().findFieldByName("value")))
                    .buildPartial();
        } catch (InvalidProtocolBufferException notOfThatType) {
            return null;
        }
    }

    private Descriptor findType(String fullName) {
        Deque<FileDescriptor> files = new ArrayDeque<>(List.of(file));
        Set<FileDescriptor> seen = new HashSet<>(files);
        while (!files.isEmpty()) {
            FileDescriptor next = files.pop();
            List<Descriptor> types = new ArrayList<>(next.getMessageTypes());
            for (int i = 0; i < types.size(); i++) {
                if (types.get(i).getFullName().equals(fullName)) {
                    return types.get(i);
                }
                types.addAll(types.get(i).getNestedTypes());
            }
            next.getDependencies().stream().filter(seen::add).forEach(files::add);
        }
        return null;
    }

    private static String text(ByteString bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }
}
