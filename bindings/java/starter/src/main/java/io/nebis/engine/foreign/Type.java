// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import java.util.List;

/** The C type of a parameter or a member, by the Java values that it takes. Every supported platform has 64 bits. */
public enum Type {
    /** No result. */
    VOID(0),
    /** An int or an enumerator: an Integer, a Boolean, or an enum with the same order. */
    INT(4),
    /** A number of 64 bits, or a size. */
    LONG(8),
    /** An address: a Long, a {@link Struct}, a {@link Memory.Content} or null. */
    POINTER(8),
    /** A parameter through which the function returns a value. It takes no argument. */
    OUT(8),
    /** A String that C reads up to its first zero. Null is empty. */
    NAME(8),
    /** The same, but an empty one is a null pointer. */
    OPTIONAL_NAME(8),
    /** A List of names, which gets a null pointer at its end. */
    NAMES(8),
    /** A nebis_bytes: a String or a byte[]. Null is empty. */
    BYTES(16),
    /** The address of an array, and in the next member the number of its elements. */
    ARRAY(16),
    /** A nebis_response inside another structure. */
    RESPONSE(40);

    final int size;

    Type(int size) {
        this.size = size;
    }

    static FunctionDescriptor describe(Type result, List<Type> parameters) {
        MemoryLayout[] layouts = parameters.stream().map(Type::layout).toArray(MemoryLayout[]::new);
        return result == VOID ? FunctionDescriptor.ofVoid(layouts) : FunctionDescriptor.of(result.layout(), layouts);
    }

    private MemoryLayout layout() {
        return switch (this) {
            case INT -> ValueLayout.JAVA_INT;
            case BYTES -> MemoryLayout.structLayout(ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG);
            default -> ValueLayout.JAVA_LONG;
        };
    }

    List<Layout.Member> named(String... names) {
        return Arrays.stream(names).map(name -> new Layout.Member(name, this, 0)).toList();
    }
}
