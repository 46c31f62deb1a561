// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/**
 * The application's connections to one server. The engine calls a host from its own threads, and from application
 * threads that are inside the engine. A late call may arrive after {@link #close}.
 */
public abstract class Host implements AutoCloseable {
    private final String kind;

    Host(String kind) {
        this.kind = kind;
    }

    final String kind() {
        return kind;
    }

    /** Called by jni/upcall.cpp. The arguments and the result have the format of {@link Packer}. */
    abstract byte[] call(int function, byte[] arguments);

    @Override
    public abstract void close();
}
