// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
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
        Map<Integer, ByteString> byNumber = new TreeMap<>();
        Message content = types.contentOf(message, anyDepth);
        for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
            FieldDescriptor field = entry.getKey();
            Noise inside = noise.inField(ProtobufFields.nameOf(field));
            if (inside.coversAll()) {
                continue;
            }
            Object value = entry.getValue();
            if (content != null && field.getNumber() == ANY_VALUE) {
                value = ByteString.copyFrom(encode(content, inside, anyDepth + 1));
            }
            byNumber.put(field.getNumber(), encodeField(field, value, inside, anyDepth));
        }
        if (!noise.in("@unknown").coversAll()) {
            hasValue |= !message.getUnknownFields().asMap().isEmpty();
            message.getUnknownFields().asMap().forEach((number, field) ->
                    byNumber.merge(number, field.toByteString(number), ByteString::concat));
        }
        return ByteString.copyFrom(byNumber.values()).toByteArray();
    }

    private ByteString encodeField(FieldDescriptor field, Object value, Noise noise, int anyDepth) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, 64);
        if (field.isMapField()) {
            writeMap(out, field, (List<?>) value, noise, anyDepth);
        } else if (field.isRepeated()) {
            List<?> elements = (List<?>) value;
            for (int i = 0; i < elements.size(); i++) {
                Noise inside = noise.in(Integer.toString(i));
                if (!inside.coversAll()) {
                    write(out, field, elements.get(i), inside, anyDepth);
                }
            }
        } else {
            write(out, field, value, noise, anyDepth);
        }
        out.flush();
        return !field.isPacked() || bytes.size() == 0 ? ByteString.copyFrom(bytes.toByteArray())
                : delimited(field, bytes.toByteArray());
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
                out.writeBytes(field.getNumber(), encodeField(key, entry.getKey(), Noise.NONE, anyDepth)
                        .concat(encodeField(value, entry.getValue(), inside, anyDepth)));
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

    private static ByteString delimited(FieldDescriptor field, byte[] content) throws IOException {
        byte[] bytes = new byte[CodedOutputStream.computeByteArraySize(field.getNumber(), content)];
        CodedOutputStream.newInstance(bytes).writeByteArray(field.getNumber(), content);
        return ByteString.copyFrom(bytes);
    }
}
