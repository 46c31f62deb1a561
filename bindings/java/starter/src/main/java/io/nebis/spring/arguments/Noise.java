// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.core.JsonPointer;
import java.util.List;
import java.util.stream.Stream;

/** What is left of an operation's noise pointers at one place in the arguments. {@code *} stands for one level. */
public record Noise(List<JsonPointer> pointers) {
    static final Noise NONE = new Noise(List.of());

    /** Takes pointers that begin with a parameter's name. */
    public static Noise of(List<String> pointers) {
        return new Noise(pointers.stream().map(JsonPointer::compile).toList());
    }

    /** Returns whether this whole place is noise. */
    boolean coversAll() {
        return !pointers.isEmpty() && pointers.stream().anyMatch(JsonPointer::matches);
    }

    /** Goes to a member or an element. */
    Noise in(String name) {
        return pointers.isEmpty() || coversAll() ? this : new Noise(pointers.stream()
                .filter(pointer -> pointer.matchesProperty("*") || pointer.matchesProperty(name))
                .map(JsonPointer::tail).toList());
    }

    Noise in(int index) {
        return pointers.isEmpty() ? this : in(Integer.toString(index));
    }

    /** Goes to a field of a protobuf message, in which the default noise has another spelling. */
    Noise inField(String name) {
        return "client_request_time".equals(name) ? in(name).and(in("clientRequestTime")) : in(name);
    }

    Noise and(Noise other) {
        return new Noise(Stream.concat(pointers.stream(), other.pointers.stream()).toList());
    }
}
