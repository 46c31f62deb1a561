// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.spring.support.Jobs;
import java.util.function.Supplier;

/**
 * Declares that work acts for no request, as on a thread that the application starts for a job. Its calls of methods
 * with {@code Scope.CALLER} or {@code Scope.TENANT} then need no caller, and share their keys with other jobs. A user
 * or tenant that the thread itself has still counts.
 */
public final class IdempotentJob {
    private IdempotentJob() { }

    /** Runs the work on this thread. A Mono uses {@code IdempotentMonos.asJob}. */
    public static void run(Runnable work) {
        call(() -> {
            work.run();
            return null;
        });
    }

    /** Runs the work on this thread, and returns its value. */
    public static <T> T call(Supplier<T> work) {
        return Jobs.declare(work::get);
    }
}
