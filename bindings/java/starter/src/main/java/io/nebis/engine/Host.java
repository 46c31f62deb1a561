// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.StackRoom;
import io.nebis.engine.foreign.Struct;
import io.nebis.engine.library.NativeLibrary;

/**
 * The application's connections to one server. The engine calls a host from its own threads, and from application
 * threads that are inside the engine. A late call may arrive after {@link #close}.
 */
public abstract class Host implements AutoCloseable {
    Host() { }

    /** Returns the address of a nebis_host_section, which stays valid until an engine releases it. */
    public final long describe(String section) {
        NativeLibrary.load();
        StackRoom.requireFromNowOn();
        return Callbacks.host(section, this::addFunctions).address();
    }

    abstract void addFunctions(Struct section, Callbacks callbacks);

    @Override
    public abstract void close();
}
