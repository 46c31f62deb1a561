// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import io.nebis.engine.library.NativeLibrary;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Collections;
import java.util.List;

/** Gives every function, in either direction, the Java type {@code long (long[])}. A nebis_bytes is its address. */
@SuppressWarnings("restricted")
final class Linkage {
    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle BYTES_AT = MethodHandles.insertArguments(find(MemorySegment.class, "asSlice",
            MemorySegment.class, long.class, long.class).bindTo(Memory.ALL), 1, (long) Type.BYTES.size);
    private static final MethodHandle ADDRESS_OF = find(MemorySegment.class, "address", long.class);
    // The error belongs to the platform thread. A virtual thread could leave that while it links these.
    private static final MethodHandle LAST_ERROR = link("nebis_last_error", Type.POINTER, List.of());
    private static final MethodHandle LAST_CODE = link("nebis_last_error_code", Type.POINTER, List.of());

    private Linkage() { }

    static MethodHandle downcall(String name, Type result, List<Type> parameters) {
        MethodHandle function = filterBytes(link(name, result, parameters), parameters, BYTES_AT);
        MethodType words = MethodType.methodType(long.class, Collections.nCopies(parameters.size(), long.class));
        return MethodHandles.explicitCastArguments(function, words).asSpreader(long[].class, parameters.size());
    }

    /** With {@code isChecked}, the result is a status. A timeout is no failure. */
    static long invoke(MethodHandle downcall, long[] words, boolean isChecked) {
        try {
            long result = (long) downcall.invokeExact(words);
            if (isChecked && result != Status.OK.ordinal() && result != Status.TIMEOUT.ordinal()) {
                String code = Memory.name((long) LAST_CODE.invokeExact());
                String message = Memory.name((long) LAST_ERROR.invokeExact());
                throw new NativeException(Status.values()[Math.min((int) result, Status.INTERNAL.ordinal())], code,
                        message);
            }
            return result;
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the address of a C function. {@code target} takes a long for each parameter, and must not throw. */
    static long upcall(MethodHandle target, Type result, List<Type> parameters, Arena arena) {
        FunctionDescriptor signature = Type.describe(result, parameters);
        MethodHandle function = MethodHandles.explicitCastArguments(filterBytes(target, parameters, ADDRESS_OF),
                signature.toMethodType());
        return LINKER.upcallStub(function, signature, arena).address();
    }

    static MethodHandle find(Class<?> owner, String name, Class<?> result, Class<?>... parameters) {
        try {
            return MethodHandles.lookup().findVirtual(owner, name, MethodType.methodType(result, parameters));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static MethodHandle link(String name, Type result, List<Type> parameters) {
        return LINKER.downcallHandle(NativeLibrary.symbol(name), Type.describe(result, parameters));
    }

    private static MethodHandle filterBytes(MethodHandle function, List<Type> parameters, MethodHandle filter) {
        return MethodHandles.filterArguments(function, 0,
                parameters.stream().map(type -> type == Type.BYTES ? filter : null).toArray(MethodHandle[]::new));
    }
}
