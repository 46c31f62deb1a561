// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Writes a structure into one array, so that it crosses JNI in one copy. Numbers have 8 bytes in native order. Bytes
 * are a length, the data and a zero. A list is a count and its elements. jni/packing.hpp is the other side.
 */
final class Packer {
    private static final byte[] EMPTY = {};

    private ByteBuffer buffer;

    Packer(int capacity) {
        buffer = ByteBuffer.allocate(capacity).order(ByteOrder.nativeOrder());
    }

    Packer number(long value) {
        reserve(Long.BYTES).putLong(value);
        return this;
    }

    Packer flag(boolean value) {
        return number(value ? 1 : 0);
    }

    Packer bytes(byte[] value) {
        byte[] data = value == null ? EMPTY : value;
        reserve(Math.addExact(data.length, Long.BYTES + 1)).putLong(data.length).put(data).put((byte) 0);
        return this;
    }

    Packer text(String value) {
        return bytes(value == null ? null : utf8(value));
    }

    Packer optionalText(String value) {
        return value == null ? flag(false) : flag(true).text(value);
    }

    /** Writes text that C reads up to its first zero. */
    Packer name(String value) {
        if (value != null && value.indexOf(0) >= 0) {
            throw new IllegalArgumentException("a name or setting must not contain the character U+0000");
        }
        return text(value);
    }

    Packer names(List<String> values) {
        number(values.size());
        values.forEach(this::name);
        return this;
    }

    Packer headers(List<Header> headers) {
        number(headers.size());
        for (Header header : headers) {
            text(header.name()).text(header.value());
        }
        return this;
    }

    /** Returns the array, which may be longer than its content. */
    byte[] array() {
        return buffer.array();
    }

    private ByteBuffer reserve(int size) {
        if (buffer.remaining() < size) {
            int capacity = Math.addExact(buffer.capacity(), Math.max(size, 256 + buffer.capacity() / 4));
            buffer = ByteBuffer.allocate(capacity).order(ByteOrder.nativeOrder()).put(buffer.flip());
        }
        return buffer;
    }

    /** String.getBytes turns every unpaired surrogate into '?', which would merge different keys and callers. */
    private static byte[] utf8(String text) {
        boolean surrogates = false;
        for (int i = 0; i < text.length() && !surrogates; i++) {
            surrogates = Character.isSurrogate(text.charAt(i));
        }
        if (!surrogates) {
            return text.getBytes(StandardCharsets.UTF_8);
        }
        ByteBuffer out = ByteBuffer.allocate(Math.multiplyExact(text.length(), 3));
        text.codePoints().forEach(c -> {
            if (Character.getType(c) == Character.SURROGATE) {
                out.put((byte) 0xED).put((byte) (0x80 | c >> 6 & 0x3F)).put((byte) (0x80 | c & 0x3F));
            } else {
                out.put(Character.toString(c).getBytes(StandardCharsets.UTF_8));
            }
        });
        return Arrays.copyOf(out.array(), out.position());
    }
}
