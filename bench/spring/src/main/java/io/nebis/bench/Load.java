// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Threads that each send one request after another. */
final class Load implements AutoCloseable {
    static final int THREADS = 64;

    /** The CPU time is that of the whole JVM, without its JIT compiler and the servers. */
    record Turn(long requests, double perSecond, double cpuMicrosPerRequest) {
    }

    private final int callers;
    private final ExecutorService threads;

    Load(int callers) {
        this.callers = callers;
        threads = Executors.newFixedThreadPool(callers);
    }

    /** Sends requests for the given time. The first request that fails ends the benchmark. */
    Turn run(Runnable request, Duration time) throws InterruptedException, ExecutionException {
        Duration cpuBefore = cpuTime();
        long start = System.nanoTime();
        Callable<Long> client = () -> {
            long sent = 0;
            do {
                request.run();
                sent++;
            } while (System.nanoTime() - start < time.toNanos());
            return sent;
        };
        List<Future<Long>> clients = threads.invokeAll(Collections.nCopies(callers, client));
        double seconds = (System.nanoTime() - start) / 1e9;
        long requests = 0;
        for (Future<Long> one : clients) {
            requests += one.get();
        }
        return new Turn(requests, requests / seconds, cpuTime().minus(cpuBefore).toNanos() / 1e3 / requests);
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().minus(Jit.cpuTime());
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
