// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates pools for the application's blocking code. Idle threads end, so a pool needs no shutdown. */
public final class Workers {
    private static final int IDLE_SECONDS = 5;
    private static final int MAX_WAITING_TASKS = 10_000;

    private Workers() { }

    /** The threads inherit no thread-local values, such as a login, from the call that happens to start them. */
    public static ThreadPoolExecutor create(String name, int maxThreads, ClassLoader loader) {
        AtomicInteger count = new AtomicInteger();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(maxThreads, maxThreads, IDLE_SECONDS, TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_WAITING_TASKS), task -> {
                    Thread thread = new Thread(null, task, name + "-" + count.incrementAndGet(), 0, false);
                    thread.setDaemon(true);
                    thread.setContextClassLoader(loader);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
