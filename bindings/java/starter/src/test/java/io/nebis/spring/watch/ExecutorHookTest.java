// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** Context reaches the tasks of Spring's executors, which otherwise work as before. */
class ExecutorHookTest {
    private static final ThreadLocal<String> CONTEXT = new ThreadLocal<>();

    private final GenericApplicationContext beans = new GenericApplicationContext();
    private final ExecutorHook hook = new ExecutorHook(List.of(task -> {
        String carried = CONTEXT.get();
        return () -> {
            CONTEXT.set(carried);
            task.run();
        };
    }));

    private record Report(CompletableFuture<String> result) implements Runnable, Comparable<Report> {
        @Override
        public void run() {
            result.complete("done");
        }

        @Override
        public int compareTo(Report other) {
            return 0;
        }
    }

    @EnableAsync
    static class OwnExecutor {
        @Bean
        AsyncConfigurer configurer() {
            return new AsyncConfigurer() {
                @Override
                public Executor getAsyncExecutor() {
                    return new SimpleAsyncTaskExecutor();
                }
            };
        }
    }

    static class Reports {
        @Async
        public CompletableFuture<String> context() {
            return CompletableFuture.completedFuture(CONTEXT.get());
        }
    }

    @BeforeEach
    void setContext() {
        CONTEXT.set("ann");
    }

    @AfterEach
    void stop() {
        CONTEXT.remove();
        beans.close();
    }

    private <T extends Executor> T start(T executor) {
        beans.registerBean(ExecutorHook.class, () -> hook);
        beans.registerBean(Executor.class, () -> executor);
        beans.refresh();
        return executor;
    }

    private static String contextOn(Executor executor) {
        return CompletableFuture.supplyAsync(CONTEXT::get, executor).join();
    }

    static Stream<Executor> executors() {
        Executor threads = task -> new Thread(task).start();
        return Stream.of(new ThreadPoolTaskExecutor(), new SimpleAsyncTaskExecutor(), new TaskExecutorAdapter(threads),
                new ConcurrentTaskExecutor(threads));
    }

    @ParameterizedTest
    @MethodSource("executors")
    void aTaskHasTheContextOfItsSubmitter(Executor executor) {
        assertThat(contextOn(start(executor))).isEqualTo("ann");
    }

    @Test
    void theExecutorOfAnAsyncConfigurerNeedNotBeABean() {
        new AnnotatedBeanDefinitionReader(beans).register(OwnExecutor.class, Reports.class);
        start(new SimpleAsyncTaskScheduler());
        assertThat(beans.getBean(Reports.class).context().join()).isEqualTo("ann");
    }

    @Test
    void aSchedulerCarriesNothing() {
        assertThat(contextOn(start(new SimpleAsyncTaskScheduler()))).isNull();
    }

    @Test
    void theApplicationKeepsADecoratorThatItSetsDuringTheStart() {
        ThreadPoolTaskExecutor pool = new ThreadPoolTaskExecutor();
        List<Runnable> decorated = new ArrayList<>();
        beans.registerBean("pool", ThreadPoolTaskExecutor.class, () -> pool);
        beans.registerBean(String.class, () -> {
            beans.getBean(ThreadPoolTaskExecutor.class).setTaskDecorator(task -> {
                decorated.add(task);
                return task;
            });
            return "configured";
        });
        start(new SimpleAsyncTaskExecutor());
        Report report = new Report(new CompletableFuture<>());
        pool.execute(report);
        assertThat(decorated).containsExactly(report);
        assertThat(contextOn(pool)).isEqualTo("ann");
    }

    @Test
    void aHandlerOfRejectionsCanCastAndCancel() {
        ThreadPoolTaskExecutor pool = new ThreadPoolTaskExecutor();
        pool.setRejectedExecutionHandler((task, unused) -> {
            if (task instanceof Future<?> future) {
                future.cancel(false);
            } else {
                ((Report) task).result().complete("rejected");
            }
        });
        start(pool).getThreadPoolExecutor().shutdown();
        Report report = new Report(new CompletableFuture<>());
        pool.execute(report);
        assertThat(report.result()).isCompletedWithValue("rejected");
        assertThat(pool.submit(() -> "done").isCancelled()).isTrue();
    }

    @Test
    void aPoolThatSortsItsTasksStillWorks() {
        @SuppressWarnings("serial")
        ThreadPoolTaskExecutor pool = new ThreadPoolTaskExecutor() {
            @Override
            protected BlockingQueue<Runnable> createQueue(int capacity) {
                return new PriorityBlockingQueue<>();
            }
        };
        start(pool).getThreadPoolExecutor().prestartAllCoreThreads();
        Report report = new Report(new CompletableFuture<>());
        pool.execute(report);
        assertThat(report.result().join()).isEqualTo("done");
    }
}
