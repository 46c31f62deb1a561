// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

/** The engine's part of a crash test. It works only if the artifact nebis-spring-test is on the class path. */
public final class SimulatedCrash {
    /** Whether the application has that artifact. */
    public static final boolean AVAILABLE = SimulatedCrash.class.getResource("/io/nebis/spring/test/CrashTest.class")
            != null;

    private SimulatedCrash() { }

    /** Ends the call's lease and frees its lock, and writes no result. It ignores a call that has its result. */
    public static void kill(NativeCall call) {
        if (!AVAILABLE) {
            throw new IllegalStateException("a simulated crash needs the test dependency io.nebis:nebis-spring-test");
        }
        call.simulateCrash();
    }
}
