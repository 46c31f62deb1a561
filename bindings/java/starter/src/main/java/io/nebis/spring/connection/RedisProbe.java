// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.support.NebisStartupException;

/**
 * Stops the start if a Redis that the user has chosen as the lock service accepts no connection. The engine only warns
 * about that, and about every other fault of a lock service.
 */
public final class RedisProbe {
    private static final long PAUSE_MILLIS = 200;

    private RedisProbe() { }

    /** Waits as long as the engine waits for a store. With an explicit {@code fail-open: true}, it does nothing. */
    public static void check(NativeEngine engine, EngineSettings settings) {
        String failOpen = settings.get("fail-open");
        if (failOpen == null ? settings.hasAutomaticLock() : failOpen.matches("(?i)true|yes|on")) {
            return;
        }
        long deadline = System.nanoTime() + settings.limit("limits.start-timeout-millis").toNanos();
        for (String problem = connectionProblem(engine); problem != null; problem = connectionProblem(engine)) {
            if (System.nanoTime() - deadline >= 0 || !pause()) {
                throw new NebisStartupException("Nebis cannot start: " + problem + ".", "Start Redis, or correct "
                        + settings.connectionOrigin("lock") + ". To start while Redis is unavailable, set "
                        + EngineSettings.PREFIX + "fail-open=true. To run without Redis, set " + EngineSettings.PREFIX
                        + "lock.driver=local.");
            }
        }
    }

    /** Returns why Redis accepts no connection, or null. */
    private static String connectionProblem(NativeEngine engine) {
        try {
            engine.checkLock();
            return null;
        } catch (NativeException e) {
            return "redis-no-connection".equals(e.code()) ? e.getMessage() : null;
        }
    }

    private static boolean pause() {
        try {
            Thread.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
