// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.IdempotentCalls;
import java.util.concurrent.Executor;

/** Controls the keys of the calls that an {@code @Idempotent} method makes to other services. */
public final class OutgoingCalls {
    /**
     * The request header that names a call. Within one protected request, calls with the same service and name have
     * the same key, whatever their order, path and body. The named service does not receive the header.
     */
    public static final String NAME = "Nebis-Call-Name";

    /**
     * The same as {@link IdempotentCalls#READ}. Such a call gets no key, and the named service does not receive the
     * header.
     */
    public static final String READ = IdempotentCalls.READ;

    private OutgoingCalls() { }

    /** Returns a task whose calls belong to the current method on any thread. Spring's executors need no such help. */
    public static Runnable propagate(Runnable task) {
        return within(Origin.current().forOtherThreads(), task);
    }

    /** Returns an executor whose tasks' calls belong to the current method. Do not keep it for other requests. */
    public static Executor executor(Executor executor) {
        Origin origin = Origin.current().forOtherThreads();
        return task -> executor.execute(within(origin, task));
    }

    private static Runnable within(Origin origin, Runnable task) {
        return () -> {
            Runnable restore = origin.enter();
            try {
                task.run();
            } finally {
                restore.run();
            }
        };
    }
}
