// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import java.lang.foreign.Arena;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodType;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** C functions that call Java, and that are freed together. They run on any thread, also on the engine's own. */
public final class Callbacks implements AutoCloseable {
    private static final MethodHandle GUARDED = Linkage.find(Guarded.class, "call", long.class, long[].class);
    /** Keeps the callbacks of hosts from the garbage collector, by their context. */
    private static final Map<Long, Arena> UNRELEASED = new ConcurrentHashMap<>();
    /** No function can free itself, so this one stays. It has only the JDK's code, and so holds no class loader. */
    private static final long RELEASE = Linkage.upcall(Linkage.find(Map.class, "remove", Object.class, Object.class)
            .bindTo(UNRELEASED).asType(MethodType.methodType(void.class, long.class)), Callback.RELEASE.result,
            Callback.RELEASE.parameters, Arena.global());

    /** Takes the C function's arguments, and returns its result or 0. */
    public interface Body {
        /** Runs the function. */
        long call(long[] arguments) throws Exception;
    }

    /** Fills a member of a nebis_host_section. */
    public interface HostFunctions {
        /** Both {@code section}'s memory and {@code callbacks} last until the engine releases the host. */
        void addTo(Struct section, Callbacks callbacks);
    }

    /** An exception that left a callback would end the JVM. */
    record Guarded(Body body, long failed) {
        long call(long[] arguments) {
            try {
                nameEngineThread();
                return body.call(arguments);
            } catch (Throwable failure) {
                return failed;
            }
        }
    }

    private final Arena arena;

    /** Creates callbacks that must be closed once the engine no longer calls them. */
    public Callbacks() {
        this(Arena.ofShared());
    }

    private Callbacks(Arena arena) {
        this.arena = arena;
    }

    /** Returns a nebis_host_section. The engine may release it after its own end, and then it is garbage. */
    public static Struct host(String name, HostFunctions functions) {
        Arena arena = Arena.ofAuto();
        Struct section = new Memory(arena).struct(Layout.HOST_SECTION);
        section.set("section", name).set("context", section).set("release", RELEASE);
        functions.addTo(section, new Callbacks(arena));
        UNRELEASED.put(section.address(), arena);
        return section;
    }

    /** Returns the address of a function, which returns 0 if its body throws. */
    public long add(Callback signature, Body body) {
        return add(signature, body, 0);
    }

    /** The same, with another result for a failure. */
    public long add(Callback signature, Body body, long failed) {
        return Linkage.upcall(GUARDED.bindTo(new Guarded(body, failed))
                .asCollector(long[].class, signature.parameters.size()), signature.result, signature.parameters, arena);
    }

    @Override
    public void close() {
        arena.close();
    }

    /** The JVM only numbers the threads that it attaches. Their first frame is a callback. */
    private static void nameEngineThread() {
        Thread thread = Thread.currentThread();
        if (thread.isDaemon() && thread.getName().startsWith("Thread-")
                && StackWalker.getInstance().walk(frames -> frames.skip(2).findAny().isEmpty())) {
            thread.setName("nebis-engine");
        }
    }
}
