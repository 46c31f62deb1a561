// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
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
 * a platform thread makes the call. Its caller must not hold a monitor, which also pins the carrier before Java 24.
 */
final class Blocking {
    /** Limits the threads of waiting duplicates. Running attempts take no permit, so that they can always finish. */
    private static final Semaphore CLAIMS = new Semaphore(1024, true);
    private static final long IDLE_SECONDS = 30;
    private static final MethodHandle IS_VIRTUAL = findIsVirtual();
    private static final Executor THREADS = new ThreadPoolExecutor(0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS,
            new SynchronousQueue<>(), task -> {
                Thread thread = new Thread(null, task, "nebis-native", 0, false);
                thread.setDaemon(true);
                return thread;
            });

    private Blocking() { }

    /** Like {@link #call}, for a function that starts a request. */
    static <T> T claim(Supplier<T> function) {
        if (!onVirtualThread()) {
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
    static <T> T call(Supplier<T> function) {
        if (!onVirtualThread()) {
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

    static void run(Runnable function) {
        call(() -> {
            function.run();
            return null;
        });
    }

    private static boolean onVirtualThread() {
        try {
            return (boolean) IS_VIRTUAL.invokeExact(Thread.currentThread());
        } catch (Throwable e) {
            throw new IllegalStateException("Thread.isVirtual() failed", e);
        }
    }

    private static MethodHandle findIsVirtual() {
        try {
            return MethodHandles.publicLookup()
                    .findVirtual(Thread.class, "isVirtual", MethodType.methodType(boolean.class));
        } catch (ReflectiveOperationException beforeJava19) {
            return MethodHandles.dropArguments(MethodHandles.constant(boolean.class, false), 0, Thread.class);
        }
    }
}
