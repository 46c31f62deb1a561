// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.HexFormat;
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
    private static final int FRACTION_DIGITS = 13;
    private static final Comparator<FieldDescriptor> BY_NAME = Comparator.comparing(ProtobufFields::nameOf);

    /** An Any is unpacked if this file or one of its imports has the type. */
    private final FileDescriptor file;

    ProtobufFields(FileDescriptor file) {
        this.file = file;
    }

    static JsonSerializer<Object> serializer() {
        return new JsonSerializer<>() {
            @Override
            public void serialize(Object value, JsonGenerator out, SerializerProvider provider) throws IOException {
                Message message = (Message) value;
                new ProtobufFields(message.getDescriptorForType().getFile()).writeFields(out, message, 0);
            }
        };
    }

    static String nameOf(FieldDescriptor field) {
        return field.isExtension() ? "[" + field.getFullName() + "]" : field.getName();
    }

    /** Returns null unless the message is an Any that can be unpacked. */
    Message contentOf(Message message, int anyDepth) {
        boolean isAny = "google.protobuf.Any".equals(message.getDescriptorForType().getFullName());
        return isAny && anyDepth < MAX_ANY_DEPTH ? unpack(message) : null;
    }

    /** Members are in the order of their names, and {@code @} precedes the first character of every field's. */
    private void writeFields(JsonGenerator out, Message message, int anyDepth) throws IOException {
        out.writeStartObject();
        Message content = contentOf(message, anyDepth);
        if (content != null) {
            out.writeStringField("@type", content.getDescriptorForType().getFullName());
            out.writeFieldName("value");
            writeFields(out, content, anyDepth + 1);
        } else {
            if (!message.getUnknownFields().asMap().isEmpty()) {
                out.writeStringField("@unknown", text(message.getUnknownFields().toByteString()));
            }
            List<Map.Entry<FieldDescriptor, Object>> fields = new ArrayList<>(message.getAllFields().entrySet());
            fields.sort(Map.Entry.comparingByKey(BY_NAME));
            for (Map.Entry<FieldDescriptor, Object> field : fields) {
                writeField(out, field.getKey(), field.getValue(), anyDepth);
            }
        }
        out.writeEndObject();
    }

    private void writeField(JsonGenerator out, FieldDescriptor field, Object value, int anyDepth) throws IOException {
        out.writeFieldName(nameOf(field));
        if (field.isMapField()) {
            writeEntries(out, field.getMessageType(), (List<?>) value, anyDepth);
        } else if (field.isRepeated()) {
            out.writeStartArray();
            for (Object element : (List<?>) value) {
                writeValue(out, field, element, anyDepth);
            }
            out.writeEndArray();
        } else {
            writeValue(out, field, value, anyDepth);
        }
    }

    private void writeEntries(JsonGenerator out, Descriptor type, List<?> entries, int anyDepth) throws IOException {
        FieldDescriptor key = type.findFieldByNumber(1);
        FieldDescriptor value = type.findFieldByNumber(2);
        Map<String, Object> sorted = new TreeMap<>();
        for (Object element : entries) {
            Message entry = (Message) element;
            sorted.put(jsonValueOf(key, entry.getField(key)).toString(), entry.getField(value));
        }
        out.writeStartObject();
        for (Map.Entry<String, Object> entry : sorted.entrySet()) {
            out.writeFieldName(entry.getKey());
            writeValue(out, value, entry.getValue(), anyDepth);
        }
        out.writeEndObject();
    }

    private void writeValue(JsonGenerator out, FieldDescriptor field, Object value, int anyDepth) throws IOException {
        switch (jsonValueOf(field, value)) {
            case String text -> out.writeString(text);
            case Integer number -> out.writeNumber(number);
            case Long number -> out.writeNumber(number);
            case Boolean flag -> out.writeBoolean(flag);
            default -> writeFields(out, (Message) value, anyDepth);
        }
    }

    /** A long is text, so that no reader of the JSON rounds it. So is a real number, whose zero has a sign. */
    private static Object jsonValueOf(FieldDescriptor field, Object value) {
        return switch (field.getType()) {
            case BYTES -> text((ByteString) value);
            case ENUM -> value instanceof EnumValueDescriptor constant ? constant.getNumber() : value;
            case UINT32, FIXED32 -> Integer.toUnsignedLong((Integer) value);
            case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
            case INT64, SINT64, SFIXED64 -> value.toString();
            case FLOAT, DOUBLE -> hexText(((Number) value).doubleValue());
            default -> value;
        };
    }

    /** Like {@link Double#toHexString}, which compiles a regular expression for each number. */
    static String hexText(double number) {
        int exponent = Math.getExponent(number);
        if (exponent < Double.MIN_EXPONENT || exponent > Double.MAX_EXPONENT) {
            return Double.toHexString(number);
        }
        long bits = Double.doubleToRawLongBits(number);
        int digits = Math.max(1, FRACTION_DIGITS - Long.numberOfTrailingZeros(bits) / 4);
        String fraction = HexFormat.of().toHexDigits(bits, FRACTION_DIGITS).substring(0, digits);
        return (number < 0 ? "-0x1." : "0x1.") + fraction + "p" + exponent;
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
