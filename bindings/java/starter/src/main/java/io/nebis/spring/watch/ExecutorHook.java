// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch;

import io.nebis.spring.support.Mocks;
import io.nebis.spring.support.Wrappers;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadPoolExecutor;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.TaskExecutor;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.util.function.SingletonSupplier;

/**
 * Carries context into the tasks of the executors of Spring that are beans or run {@code @Async} methods.
 *
 * <p>Each kind of context is a {@link TaskDecorator}, which runs on the submitting thread. It returns the task itself
 * if it has nothing to carry. Otherwise it must restore what it sets, because a full pool may run the task on the
 * submitting thread. Schedulers are left alone, because their tasks repeat long after that thread's work has ended.
 */
public final class ExecutorHook implements BeanPostProcessor, SmartInitializingSingleton, PriorityOrdered {
    private static final Set<String> TASK_CALLBACKS = Set.of("beforeExecute", "afterExecute");

    private final List<TaskDecorator> contexts;
    private final Queue<Object> hookedAtStart = new ConcurrentLinkedQueue<>();
    private volatile boolean started;

    /** What the outermost context may return, to learn that its task will never run. */
    public interface Droppable extends Runnable {
        /** The executor has rejected or cancelled it. */
        void dropped();
    }

    /** The last context is the outermost. */
    public ExecutorHook(List<TaskDecorator> contexts) {
        this.contexts = List.copyOf(contexts);
    }

    /** Another post-processor may hide an executor behind a proxy. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (SpringFields.ASYNC_ADVISOR.get(bean) instanceof Advisor async) {
            hookDefaultExecutor(async.getAdvice());
        } else if (hook(bean) && !started) {
            hookedAtStart.add(bean);
        }
        return bean;
    }

    /** The application may have set its own decorator in the meantime. */
    @Override
    public void afterSingletonsInstantiated() {
        started = true;
        hookedAtStart.forEach(this::hook);
        hookedAtStart.clear();
    }

    /** The executor of an {@code AsyncConfigurer} is often no bean. Spring asks for it at the first call. */
    private void hookDefaultExecutor(Object advice) {
        if (SpringFields.ASYNC_EXECUTOR.get(advice) instanceof SingletonSupplier<?> configured) {
            SpringFields.ASYNC_EXECUTOR.set(advice, SingletonSupplier.of(() -> {
                Object executor = configured.get();
                hook(executor);
                return executor;
            }));
        }
    }

    private boolean hook(Object executor) {
        if (!(executor instanceof TaskExecutor) || executor instanceof TaskScheduler || Mocks.isMock(executor)) {
            return false;
        }
        if (executor instanceof ConcurrentTaskExecutor) {
            return hook(SpringFields.ADAPTER_OF_EXECUTOR.get(executor));
        }
        Object threads = switch (executor) {
            case ThreadPoolTaskExecutor pool -> SpringFields.THREADS_OF_POOL.get(pool);
            case TaskExecutorAdapter adapter -> SpringFields.THREADS_OF_ADAPTER.get(adapter);
            case SimpleAsyncTaskExecutor simple -> simple;
            default -> null;
        };
        if (threads == null || inspectsTasks(executor) || inspectsTasks(threads)) {
            return false;
        }
        TaskDecorator own = (TaskDecorator) SpringFields.TASK_DECORATOR.get(executor);
        if (!(own instanceof Decorator)) {
            SpringFields.TASK_DECORATOR.set(executor, new Decorator(own, contexts));
        }
        if (threads instanceof ThreadPoolExecutor pool && !(pool.getRejectedExecutionHandler() instanceof Rejections)) {
            pool.setRejectedExecutionHandler(new Rejections(pool.getRejectedExecutionHandler()));
        }
        return true;
    }

    /** Such an executor may cast its tasks, and would fail on a wrapper. */
    private static boolean inspectsTasks(Object executor) {
        return executor instanceof ThreadPoolExecutor pool && pool.getQueue() instanceof PriorityBlockingQueue
                || Wrappers.types(executor)
                        .filter(type -> !type.getName().matches("(java|org\\.springframework)\\..*"))
                        .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
                        .anyMatch(method -> TASK_CALLBACKS.contains(method.getName()));
    }

    private static void drop(Runnable task) {
        Runnable inContext = task instanceof Carried carried ? carried.inContext()
                : task instanceof CarriedFuture future ? future.inContext : null;
        if (inContext instanceof Droppable droppable) {
            droppable.dropped();
        }
    }

    private static boolean isOfJdk(Object object) {
        return object.getClass().getName().startsWith("java.");
    }

    /** The application's {@code own} decorator, which may be null, gets the same task as without Nebis. */
    private record Decorator(TaskDecorator own, List<TaskDecorator> contexts) implements TaskDecorator {
        @Override
        public Runnable decorate(Runnable submitted) {
            Runnable task = own == null ? submitted : own.decorate(submitted);
            Runnable inContext = task;
            for (TaskDecorator context : contexts) {
                inContext = context.decorate(inContext);
            }
            if (inContext == task) {
                return task;
            }
            return task.getClass() == FutureTask.class ? new CarriedFuture((FutureTask<?>) task, inContext)
                    : new Carried(task, inContext);
        }
    }

    private record Carried(Runnable task, Runnable inContext) implements Runnable {
        @Override
        public void run() {
            inContext.run();
        }

        @Override
        public String toString() {
            return task.toString();
        }
    }

    /** A pool cancels a dropped task if it is a future, so that no caller waits for ever. */
    private static final class CarriedFuture extends FutureTask<Void> {
        private final FutureTask<?> task;
        private final Runnable inContext;

        CarriedFuture(FutureTask<?> task, Runnable inContext) {
            super(inContext, null);
            this.task = task;
            this.inContext = inContext;
        }

        @Override
        public boolean cancel(boolean interrupts) {
            boolean isCancelled = task.cancel(interrupts) && super.cancel(false);
            if (isCancelled) {
                drop(this);
            }
            return isCancelled;
        }

        @Override
        public boolean isCancelled() {
            return task.isCancelled();
        }
    }

    /** Gives the application's handler a task of the application's own class as it is, because it may cast it. */
    private record Rejections(RejectedExecutionHandler own) implements RejectedExecutionHandler {
        @Override
        public void rejectedExecution(Runnable rejected, ThreadPoolExecutor pool) {
            Runnable given = !isOfJdk(own) && rejected instanceof Carried carried && !isOfJdk(carried.task())
                    && !carried.task().getClass().isSynthetic() ? carried.task() : rejected;
            boolean mayStillRun = false;
            try {
                own.rejectedExecution(given, pool);
                mayStillRun = given == rejected && !(own instanceof ThreadPoolExecutor.DiscardPolicy);
            } finally {
                if (!mayStillRun) {
                    drop(rejected);
                }
            }
        }
    }
}
