// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;

/** Keeps the JIT compiler out of the measured turns. Under load it gets too little CPU time to finish its queue. */
final class Jit {
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);
    /** A request is warm once the compiler works for less than this share of its turn. */
    private static final double MAX_COMPILE_SHARE = 0.05;

    private Jit() {
    }

    /** Gives each request one turn, and more until it is warm or the time is up. */
    static void warmUp(Load load, List<Runnable> requests, Duration turn, Duration maxTime)
            throws InterruptedException, ExecutionException {
        Instant deadline = Instant.now().plus(maxTime);
        List<Runnable> cold = new ArrayList<>(requests);
        do {
            for (Runnable request : List.copyOf(cold)) {
                Duration before = compileTime();
                load.run(request, turn);
                awaitIdle();
                if (compileTime().minus(before).toMillis() < MAX_COMPILE_SHARE * turn.toMillis()) {
                    cold.remove(request);
                }
            }
            System.err.printf("  warm-up: %d of %d contestants are warm%n", requests.size() - cold.size(),
                    requests.size());
        } while (!cold.isEmpty() && Instant.now().isBefore(deadline));
    }

    static void awaitIdle() throws InterruptedException {
        Instant deadline = Instant.now().plus(MAX_WAIT);
        while (isBusy()) {
            if (Instant.now().isAfter(deadline)) {
                throw new IllegalStateException("the JIT compiler is still busy after " + MAX_WAIT.toSeconds() + " s");
            }
            Thread.sleep(50);
        }
    }

    static Duration compileTime() {
        return Duration.ofMillis(ManagementFactory.getCompilationMXBean().getTotalCompilationTime());
    }

    /** Needs Linux, and -XX:-UseDynamicNumberOfCompilerThreads, so that none of these threads ends. */
    static Duration cpuTime() {
        try (Stream<Path> threads = Files.list(Path.of("/proc/self/task"))) {
            return Duration.ofNanos(threads.mapToLong(Jit::compilerNanos).sum());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static long compilerNanos(Path thread) {
        try {
            return Files.readString(thread.resolve("comm")).contains("CompilerThre")
                    ? Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ")[0]) : 0;
        } catch (IOException ended) {
            return 0;
        }
    }

    /** Like `jcmd Compiler.queue`, which lists each running or queued compilation as Class::method. */
    private static boolean isBusy() {
        try {
            ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
            return ManagementFactory.getPlatformMBeanServer().invoke(commands, "compilerQueue", null, null).toString()
                    .contains("::");
        } catch (JMException failure) {
            throw new IllegalStateException("cannot read the JIT compiler's queue; use a HotSpot JVM", failure);
        }
    }
}
