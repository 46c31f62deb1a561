// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The threads that use the application's client libraries for the engine. They have no caller's transaction, Seata XID,
 * routing key or interrupt, and a library that hangs blocks one of them instead of the caller.
 */
public final class HostThreads implements Executor, AutoCloseable {
    private static final int MAX_THREADS = 128;
    private static final long IDLE_SECONDS = 30;

    private final ThreadPoolExecutor threads;

    /** The threads get this name, and the current thread's class loader. */
    public HostThreads(String name) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        threads = new ThreadPoolExecutor(0, MAX_THREADS, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(),
                work -> {
                    Thread thread = new Thread(null, work, name, 0, false);  // inherits no thread-local values
                    thread.setContextClassLoader(loader);
                    thread.setDaemon(true);
                    return thread;
                });
    }

    @Override
    public void execute(Runnable work) {
        threads.execute(work);
    }

    /** Runs the work and waits for it, even if this thread is interrupted. After a timeout, the work continues. */
    public <T> T call(Callable<T> work, long timeoutMillis) throws ExecutionException, TimeoutException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        FutureTask<T> task = new FutureTask<>(work);
        boolean interrupted = false;
        try {
            threads.execute(task);
            while (true) {
                try {
                    return task.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } catch (RejectedExecutionException e) {
            throw new ExecutionException(e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Lets each thread end as soon as it is idle. Late work, such as closing a connection, still runs. */
    @Override
    public void close() {
        threads.setKeepAliveTime(0, TimeUnit.SECONDS);
    }
}
