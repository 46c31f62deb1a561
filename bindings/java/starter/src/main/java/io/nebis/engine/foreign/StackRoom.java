// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

/**
 * The engine may call a host or a resolver on the thread of a request. If the stack overflows on the way into that
 * callback, no code can catch the error, and the JVM ends. So a runaway recursion must overflow before its request.
 */
public final class StackRoom {
    /** Compiled, a level takes at least 64 bytes. The engine's frames are below 32 KiB. */
    private static final int LEVELS = 512;

    private static volatile boolean isNeeded;

    private StackRoom() { }

    /** Call it before the engine gets such a callback. */
    public static void requireFromNowOn() {
        isNeeded = true;
    }

    /** Throws StackOverflowError unless this thread has room for the engine's frames. */
    static void check() {
        if (isNeeded) {
            descend(LEVELS, 0, 1, 2, 3, 4, 5, 6);
        }
    }

    /** The values are used after the call, so each frame must hold them. */
    private static long descend(int levels, long a, long b, long c, long d, long e, long f, long g) {
        return levels == 0 ? a : ((((((descend(levels - 1, b, c, d, e, f, g, a) ^ a) + b) ^ c) + d) ^ e) + f) ^ g;
    }
}
