// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** The tasks in the application's thread pools, whose effects must be complete before they are counted. */
final class BackgroundTasks {
    /** A task that was running before the test may never end. */
    private final Map<ThreadPoolTaskExecutor, Long> runningBefore = new IdentityHashMap<>();

    BackgroundTasks(ListableBeanFactory beans) {
        beans.getBeansOfType(ThreadPoolTaskExecutor.class).values()
                .forEach(pool -> runningBefore.put(pool, running(pool)));
    }

    long submitted() {
        return runningBefore.keySet().stream().mapToLong(pool -> pool.getThreadPoolExecutor().getTaskCount()).sum();
    }

    boolean haveEnded(List<Thread> dead) {
        runningBefore.replaceAll((pool, before) -> Math.min(before, running(pool)));
        return runningBefore.keySet().stream().allMatch(pool -> running(pool) <= runningBefore.get(pool)
                + dead.stream().filter(thread -> thread.getName().startsWith(pool.getThreadNamePrefix())).count());
    }

    private static long running(ThreadPoolTaskExecutor pool) {
        long completed = pool.getThreadPoolExecutor().getCompletedTaskCount();
        return pool.getThreadPoolExecutor().getTaskCount() - completed;
    }
}
