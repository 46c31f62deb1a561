// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Calls native functions that may wait. A virtual thread would hold its carrier in such a function, so it parks while
 * a platform thread makes the call.
 */
public final class Blocking {
    /** Limits the threads of waiting duplicates. Running attempts take no permit, so that they can always finish. */
    private static final Semaphore CLAIMS = new Semaphore(1024, true);
    private static final long IDLE_SECONDS = 30;
    private static final Executor THREADS = new ThreadPoolExecutor(0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Thread.ofPlatform().name("nebis-native").daemon().inheritInheritableThreadLocals(false).factory());

    private Blocking() { }

    /** Like {@link #call}, for a function that starts a request. */
    public static <T> T claim(Supplier<T> function) {
        if (!Thread.currentThread().isVirtual()) {
            StackRoom.check();
            return function.get();
        }
        CLAIMS.acquireUninterruptibly();
        try {
            return call(function);
        } finally {
            CLAIMS.release();
        }
    }

    /** As in native code, an interrupt does not end the wait. */
    public static <T> T call(Supplier<T> function) {
        if (!Thread.currentThread().isVirtual()) {
            return function.get();
        }
        try {
            return CompletableFuture.supplyAsync(function, THREADS).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) e.getCause().fillInStackTrace();
        }
    }

    /** Like {@link #call}, without a result. */
    public static void run(Runnable function) {
        call(() -> {
            function.run();
            return null;
        });
    }
}
