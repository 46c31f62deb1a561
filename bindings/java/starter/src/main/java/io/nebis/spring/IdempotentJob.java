// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.spring.support.Jobs;
import java.util.function.Supplier;

/**
 * Declares that work acts for no request, as on a thread that the application starts for a job. Its calls of methods
 * with {@code Scope.CALLER} or {@code Scope.TENANT} then need no caller, and share their keys with other jobs. A user
 * or tenant that the thread itself has still counts.
 *
 * <p>Without it, the caller of such a method depends on the thread:
 *
 * <ul>
 * <li>A task of an executor bean, as with {@code @Async}, has the caller who submitted it, even after that request has
 * ended. A user or tenant that the task sets itself wins. Only the scope sees this caller; Spring Security and
 * {@code #principal} do not. The header in {@link Idempotent#keyFromHeader} follows too.
 * <li>A listener of a broker or of Spring Modulith, {@code @Scheduled}, Quartz, XXL-JOB, Spring Batch, the
 * application's start and a test's thread already count as jobs.
 * <li>On any other thread without a caller or a request, the call is refused as "misconfigured". That applies only to
 * an application that can have callers. It uses the tenant scope, or has a login, an {@link IdempotentCallerResolver},
 * the tenant handler of MyBatis-Plus, or a gRPC or Dubbo service.
 * </ul>
 *
 * <p>The executor must be a ThreadPoolTaskExecutor, SimpleAsyncTaskExecutor, TaskExecutorAdapter or
 * ConcurrentTaskExecutor. A scheduler carries no caller. Neither does a pool that has a priority queue, or overrides
 * beforeExecute or afterExecute.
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
