// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the exchanges of the JDK's HTTP server, which reads and writes on these threads without a time limit. A client
 * is dropped when its transfer has taken too long, or when it is the slowest and a new request needs its thread. So
 * slow clients delay nobody. An interrupt drops a client, because it closes the channel. The monitor guards all state.
 */
public final class ExchangeThreads implements Executor, AutoCloseable {
    /** The engine serves 32 requests at once, and refuses further ones without delay. */
    private static final int THREADS = 128;
    private static final int TRANSFER_SECONDS = 30;

    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(THREADS, THREADS, 1, TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(), ExchangeThreads::daemon);
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, ExchangeThreads::daemon);
    /** The threads that read or write, with their deadlines. The one that began first comes first. */
    private final SequencedMap<Thread, Future<?>> transfers = new LinkedHashMap<>();
    /** The threads that will be free in a moment. */
    private final Set<Thread> dropped = new HashSet<>();
    /** Those that run and those that wait for a thread. */
    private int exchanges;

    /** Threads start when they are needed. */
    public ExchangeThreads() {
        threads.allowCoreThreadTimeOut(true);
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public synchronized void execute(Runnable exchange) {
        threads.execute(() -> run(exchange));
        exchanges++;
        makeRoom();
    }

    /** From now on, this thread's client may be dropped. */
    public synchronized void startTransfer() {
        makeRoom();
        Thread thread = Thread.currentThread();
        transfers.put(thread, timer.schedule(() -> dropIfDue(thread), TRANSFER_SECONDS, TimeUnit.SECONDS));
    }

    /** This thread works for its client, which is not dropped meanwhile. */
    public synchronized void endTransfer() {
        forget(Thread.currentThread());
    }

    @Override
    public void close() {
        threads.shutdown();
        // Running exchanges still use the timer.
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    private void run(Runnable exchange) {
        try {
            startTransfer();
            exchange.run();
        } finally {
            synchronized (this) {
                endTransfer();
                dropped.remove(Thread.currentThread());
                exchanges--;
            }
        }
    }

    private void makeRoom() {
        while (exchanges - dropped.size() > THREADS && !transfers.isEmpty()) {
            drop(transfers.firstEntry().getKey());
        }
    }

    /** The thread may have begun another transfer just now. */
    private synchronized void dropIfDue(Thread thread) {
        if (transfers.get(thread) instanceof Delayed deadline && deadline.getDelay(TimeUnit.NANOSECONDS) <= 0) {
            drop(thread);
        }
    }

    private void drop(Thread thread) {
        forget(thread);
        dropped.add(thread);
        thread.interrupt();
    }

    private void forget(Thread thread) {
        Future<?> deadline = transfers.remove(thread);
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(null, task, "nebis-dashboard", 0, false);
        thread.setDaemon(true);
        return thread;
    }
}
