// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import static io.nebis.engine.foreign.Memory.ALL;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/**
 * A structure in native memory. Using a member as another type throws, and touches no memory.
 *
 * @param memory holds the values that are set; null for a structure of the engine, which is only read
 */
public record Struct(Layout layout, long address, Memory memory) {
    /** Sets a member to a value of its {@link Type}. */
    public Struct set(String name, Object value) {
        Layout.Member member = layout.members.get(name);
        long place = address + member.offset();
        switch (member.type()) {
            case INT -> ALL.set(JAVA_INT, place, (int) memory.word(Type.INT, value));
            case BYTES -> new Struct(Layout.BYTES, place, memory).fill(value);
            case RESPONSE -> new Struct(Layout.RESPONSE, place, memory).fill((Response) value);
            default -> Memory.write(place, memory.word(member.type(), value));
        }
        return this;
    }

    /** Sets a list of headers. */
    public Struct setHeaders(String name, List<Header> headers) {
        return setHeaders(name, headers, Header::name, Header::value);
    }

    /** Sets a list of headers whose parts are texts or bytes. */
    public <T> Struct setHeaders(String name, List<T> items, Function<T, Object> key, Function<T, Object> value) {
        Struct first = memory.array(Layout.HEADER, items.size());
        for (int i = 0; i < items.size(); i++) {
            first.element(i).set("name", key.apply(items.get(i))).set("value", value.apply(items.get(i)));
        }
        Memory.write(place(name, Type.ARRAY), first.address);
        Memory.write(place(name, Type.ARRAY) + Long.BYTES, items.size());
        return this;
    }

    /** Fills a nebis_response. */
    public Struct fill(Response response) {
        return set("status", response.status()).setHeaders("headers", response.headers()).set("body", response.body());
    }

    /** Fills a nebis_bytes. Its pointer is not null, which would mean "not set" in some members. */
    Struct fill(Object textOrBytes) {
        byte[] data = Memory.bytes(textOrBytes);
        Memory.write(address, memory.copy(data));
        Memory.write(address + Long.BYTES, data.length);
        return this;
    }

    /** Returns a later structure of the array that begins with this one. */
    public Struct element(int index) {
        return new Struct(layout, address + (long) index * layout.size, memory);
    }

    /** Reads an int or an enumerator. */
    public int integer(String name) {
        return ALL.get(JAVA_INT, place(name, Type.INT));
    }

    /** Returns whether an int is not zero. */
    public boolean flag(String name) {
        return integer(name) != 0;
    }

    /** Reads a number of 64 bits. */
    public long number(String name) {
        return Memory.read(place(name, Type.LONG), 0);
    }

    /** Reads a text that ends with a zero. */
    public String name(String name) {
        return Memory.name(Memory.read(place(name, Type.NAME), 0));
    }

    /** Follows a pointer. Returns null for a null pointer. */
    public Struct follow(String name, Layout target) {
        return target.at(Memory.read(place(name, Type.POINTER), 0));
    }

    /** Reads a nebis_bytes. */
    public byte[] bytes(String name) {
        return Layout.BYTES.at(place(name, Type.BYTES)).toBytes();
    }

    /** Reads a nebis_bytes as UTF-8. */
    public String text(String name) {
        return new String(bytes(name), StandardCharsets.UTF_8);
    }

    /** Returns a nebis_response inside this structure. */
    public Struct response(String name) {
        return Layout.RESPONSE.at(place(name, Type.RESPONSE));
    }

    /** Returns the address of an array. */
    public long array(String name) {
        return Memory.read(place(name, Type.ARRAY), 0);
    }

    /** Returns the number of an array's elements. */
    public int count(String name) {
        return Math.toIntExact(Memory.read(place(name, Type.ARRAY), 1));
    }

    /** Reads an array of structures. The reader may return null. */
    public <T> List<T> list(String name, Layout element, Function<Struct, T> reader) {
        Struct first = element.at(array(name));
        List<T> values = new ArrayList<>();
        for (int i = 0, count = count(name); i < count; i++) {
            values.add(reader.apply(first.element(i)));
        }
        return Collections.unmodifiableList(values);
    }

    /** Reads a list of headers. */
    public List<Header> headers(String name) {
        return List.copyOf(list(name, Layout.HEADER, header -> new Header(header.text("name"), header.text("value"))));
    }

    /** Reads this nebis_response. */
    public Response toResponse() {
        return new Response(integer("status"), headers("headers"), bytes("body"));
    }

    /** Reads this nebis_bytes. */
    public byte[] toBytes() {
        return ALL.asSlice(Memory.read(place("data", Type.POINTER), 0), number("size")).toArray(JAVA_BYTE);
    }

    private long place(String name, Type type) {
        Layout.Member member = layout.members.get(name);
        if (member.type() != type) {
            throw new IllegalArgumentException(layout + "." + name + " is no " + type);
        }
        return address + member.offset();
    }
}
