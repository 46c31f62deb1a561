// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Native copies of Java values, which last until it is closed. */
public final class Memory implements AutoCloseable {
    /** An offset in this segment is an address. */
    @SuppressWarnings("restricted")
    static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);
    /** Small values share blocks of this size, because a request has dozens of them. */
    private static final int BLOCK = 1024;

    /** A value that writes itself as a structure. */
    public interface Content {
        /** Returns the structure. */
        Struct write(Memory memory);
    }

    private final Arena arena;
    private long next;
    private long end;

    /** Creates memory that belongs to this thread. */
    public Memory() {
        this(Arena.ofConfined());
    }

    Memory(Arena arena) {
        this.arena = arena;
    }

    /** Returns a structure of zeros, apart from its member {@code size}. */
    public Struct struct(Layout layout) {
        Struct struct = array(layout, 1);
        return layout != Layout.BYTES && layout.members.containsKey("size") ? struct.set("size", layout.size) : struct;
    }

    /** Returns the first of {@code count} structures of zeros. */
    public Struct array(Layout layout, int count) {
        return new Struct(layout, allocate((long) layout.size * count), this);
    }

    /** Returns the address of a list of pointers that ends with a null pointer. */
    public long list(Type type, List<?> values) {
        long address = allocate((values.size() + 1L) * Long.BYTES);
        for (int i = 0; i < values.size(); i++) {
            ALL.set(JAVA_LONG, address + (long) i * Long.BYTES, word(type, values.get(i)));
        }
        return address;
    }

    /** Returns the pointer or the number of 64 bits at an index of an array. */
    public static long read(long array, long index) {
        return ALL.get(JAVA_LONG, array + index * Long.BYTES);
    }

    /** Stores a pointer or a number of 64 bits. */
    public static void write(long address, long value) {
        ALL.set(JAVA_LONG, address, value);
    }

    /** Copies what fits into a buffer, and returns how many bytes that is. */
    public static int write(long buffer, long capacity, byte[] data) {
        int size = (int) Math.min(data.length, capacity);
        MemorySegment.copy(data, 0, ALL, JAVA_BYTE, buffer, size);
        return size;
    }

    /** Copies what fits into a buffer, with a final zero. Null is empty. */
    public static void writeName(long buffer, long capacity, String text) {
        ALL.set(JAVA_BYTE, buffer + write(buffer, capacity - 1, bytes(text)), (byte) 0);
    }

    /** Returns a text that ends with a zero, or null for a null pointer. */
    public static String name(long address) {
        return address == 0 ? null : ALL.getString(address);
    }

    @Override
    public void close() {
        arena.close();
    }

    long allocate(long size) {
        long padded = Math.ceilDiv(size, Long.BYTES) * Long.BYTES;
        if (padded >= BLOCK) {
            return arena.allocate(padded, Long.BYTES).address();
        }
        if (padded >= end - next) {
            next = arena.allocate(BLOCK, Long.BYTES).address();
            end = next + BLOCK;
        }
        next += padded;
        return next - padded;
    }

    /** Returns the address of a copy, which has a final zero. */
    long copy(byte[] data) {
        long address = allocate(data.length + 1L);
        write(address, data.length, data);
        return address;
    }

    /** Returns what C gets for a value that fits into a register. */
    long word(Type type, Object value) {
        return switch (type) {
            case INT, LONG -> switch (value) {
                case Boolean flag -> flag ? 1 : 0;
                case Enum<?> constant -> constant.ordinal();
                default -> ((Number) value).longValue();
            };
            case POINTER -> switch (value) {
                case null -> 0;
                case Struct struct -> struct.address();
                case Content content -> content.write(this).address();
                default -> (Long) value;
            };
            case NAME -> copyName((String) value);
            case OPTIONAL_NAME -> value == null || "".equals(value) ? 0 : copyName((String) value);
            case NAMES -> list(Type.NAME, (List<?>) value);
            default -> throw new IllegalArgumentException(type + " is no single value");
        };
    }

    private long copyName(String value) {
        if (value != null && value.indexOf(0) >= 0) {
            throw new IllegalArgumentException("a name or setting must not contain the character U+0000");
        }
        return copy(bytes(value));
    }

    static byte[] bytes(Object value) {
        return value == null ? new byte[0] : value instanceof String text ? utf8(text) : (byte[]) value;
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
