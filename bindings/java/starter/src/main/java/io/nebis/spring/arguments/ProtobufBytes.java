// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Encodes a protobuf message so that equal messages have equal bytes, whichever of their fields this instance knows,
 * and by whichever names. Known and unknown fields are in the order of their numbers, maps are in the order of their
 * keys, and noise is left out. Stored hashes depend on it, so it must not change.
 */
final class ProtobufBytes {
    private static final int ANY_VALUE = 2;

    private final ProtobufFields types;
    private final BiConsumer<Object, Noise> onMessage;
    private boolean hasValue;

    private interface Content {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private ProtobufBytes(Message root, BiConsumer<Object, Noise> onMessage) {
        types = new ProtobufFields(root.getDescriptorForType().getFile());
        this.onMessage = onMessage;
    }

    /** Calls {@code onMessage} for the message and each one in it, with the noise that applies there. */
    static byte[] of(Object message, Noise noise, BiConsumer<Object, Noise> onMessage) throws IOException {
        return new ProtobufBytes((Message) message, onMessage).encode((Message) message, noise, 0);
    }

    /** Keeps the noise of a message that has nothing else, or all such messages would have one key. */
    static byte[] forKey(Object message, Noise noise) throws IOException {
        ProtobufBytes encoder = new ProtobufBytes((Message) message, (inner, unused) -> { });
        byte[] bytes = encoder.encode((Message) message, noise, 0);
        return encoder.hasValue ? bytes : encoder.encode((Message) message, Noise.NONE, 0);
    }

    private byte[] encode(Message message, Noise noise, int anyDepth) throws IOException {
        onMessage.accept(message, noise);
        Deque<Map.Entry<Integer, UnknownFieldSet.Field>> unknown = new ArrayDeque<>(
                noise.in("@unknown").coversAll() ? List.of() : message.getUnknownFields().asMap().entrySet());
        hasValue |= !unknown.isEmpty();
        Message content = types.contentOf(message, anyDepth);
        return bytesOf(out -> {
            for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
                FieldDescriptor field = entry.getKey();
                writeUnknown(out, unknown, field.getNumber());
                Noise inside = noise.inField(ProtobufFields.nameOf(field));
                if (!inside.coversAll()) {
                    writeField(out, field, content == null || field.getNumber() != ANY_VALUE ? entry.getValue()
                            : ByteString.copyFrom(encode(content, inside, anyDepth + 1)), inside, anyDepth);
                }
            }
            writeUnknown(out, unknown, Integer.MAX_VALUE);
        });
    }

    /** Writes and removes the fields below a number. */
    private static void writeUnknown(CodedOutputStream out, Deque<Map.Entry<Integer, UnknownFieldSet.Field>> sorted,
                                     int end) throws IOException {
        while (!sorted.isEmpty() && sorted.getFirst().getKey() < end) {
            Map.Entry<Integer, UnknownFieldSet.Field> field = sorted.removeFirst();
            field.getValue().writeTo(field.getKey(), out);
        }
    }

    private void writeField(CodedOutputStream out, FieldDescriptor field, Object value, Noise noise, int anyDepth)
            throws IOException {
        if (field.isMapField()) {
            writeMap(out, field, (List<?>) value, noise, anyDepth);
        } else if (field.isPacked()) {
            byte[] elements = bytesOf(packed -> writeElements(packed, field, (List<?>) value, noise, anyDepth));
            if (elements.length > 0) {
                out.writeByteArray(field.getNumber(), elements);
            }
        } else if (field.isRepeated()) {
            writeElements(out, field, (List<?>) value, noise, anyDepth);
        } else {
            write(out, field, value, noise, anyDepth);
        }
    }

    private void writeElements(CodedOutputStream out, FieldDescriptor field, List<?> elements, Noise noise,
                               int anyDepth) throws IOException {
        for (int i = 0; i < elements.size(); i++) {
            Noise inside = noise.in(i);
            if (!inside.coversAll()) {
                write(out, field, elements.get(i), inside, anyDepth);
            }
        }
    }

    private void writeMap(CodedOutputStream out, FieldDescriptor field, List<?> entries, Noise noise, int anyDepth)
            throws IOException {
        FieldDescriptor key = field.getMessageType().findFieldByNumber(1);
        FieldDescriptor value = field.getMessageType().findFieldByNumber(2);
        Map<Object, Object> sorted = new TreeMap<>();
        entries.forEach(entry -> sorted.put(((Message) entry).getField(key), ((Message) entry).getField(value)));
        for (Map.Entry<Object, Object> entry : sorted.entrySet()) {
            Noise inside = noise.in(entry.getKey().toString());
            if (!inside.coversAll()) {
                out.writeByteArray(field.getNumber(), bytesOf(pair -> {
                    write(pair, key, entry.getKey(), Noise.NONE, anyDepth);
                    write(pair, value, entry.getValue(), inside, anyDepth);
                }));
            }
        }
    }

    private void write(CodedOutputStream out, FieldDescriptor field, Object value, Noise noise, int anyDepth)
            throws IOException {
        if (!field.isPacked()) {
            out.writeTag(field.getNumber(), field.getLiteType().getWireType());
        }
        hasValue |= !(value instanceof Message);
        switch (field.getType()) {
            case MESSAGE -> out.writeByteArrayNoTag(encode((Message) value, noise, anyDepth));
            case GROUP -> {
                out.writeRawBytes(encode((Message) value, noise, anyDepth));
                out.writeTag(field.getNumber(), WireFormat.WIRETYPE_END_GROUP);
            }
            case STRING -> out.writeStringNoTag((String) value);
            case BYTES -> out.writeBytesNoTag((ByteString) value);
            case BOOL -> out.writeBoolNoTag((Boolean) value);
            case ENUM -> out.writeEnumNoTag(
                    value instanceof EnumValueDescriptor constant ? constant.getNumber() : (Integer) value);
            case INT32 -> out.writeInt32NoTag((Integer) value);
            case UINT32 -> out.writeUInt32NoTag((Integer) value);
            case SINT32 -> out.writeSInt32NoTag((Integer) value);
            case FIXED32, SFIXED32 -> out.writeFixed32NoTag((Integer) value);
            case INT64, UINT64 -> out.writeUInt64NoTag((Long) value);
            case SINT64 -> out.writeSInt64NoTag((Long) value);
            case FIXED64, SFIXED64 -> out.writeFixed64NoTag((Long) value);
            case FLOAT -> out.writeFloatNoTag((Float) value);
            default -> out.writeDoubleNoTag((Double) value);
        }
    }

    private static byte[] bytesOf(Content content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, 64);
        content.writeTo(out);
        out.flush();
        return bytes.toByteArray();
    }
}
