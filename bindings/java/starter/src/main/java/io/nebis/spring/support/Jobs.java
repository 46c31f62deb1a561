// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.List;

/** Tells work that no request has caused from work that has lost its request on the way to another thread. */
public final class Jobs {
    /** The beginnings of the names of classes that start such work, or repeat it later without its request. */
    private static final List<String> STARTERS = List.of(
            "org.springframework.scheduling.support.ScheduledMethodRunnable", "org.springframework.scheduling.config.",
            "org.springframework.scheduling.concurrent.ReschedulingRunnable", "org.quartz.", "com.xxl.job.",
            "org.springframework.batch.", "org.springframework.modulith.events.",
            "org.springframework.integration.endpoint.AbstractPollingEndpoint",
            "org.springframework.kafka.listener.", "org.apache.kafka.streams.",
            "org.springframework.amqp.rabbit.listener.", "com.rabbitmq.client.", "org.apache.rocketmq.",
            "org.springframework.jms.listener.", "org.apache.activemq.", "org.springframework.pulsar.listener.",
            "org.apache.pulsar.", "io.awspring.cloud.sqs.listener.", "org.springframework.data.redis.stream.",
            "org.springframework.data.redis.listener.", "org.apache.seata.core.rpc.", "io.seata.core.rpc.",
            "org.springframework.boot.SpringApplication", "org.junit.", "org.testng.", "org.awaitility.",
            "io.nebis.spring.listener.", "io.nebis.spring.test.");
    private static final ClassValue<Boolean> IS_STARTER = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type == Jobs.class || STARTERS.stream().anyMatch(type.getName()::startsWith);
        }
    };
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /** What a job does. */
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    private Jobs() { }

    /** Runs work as a job. Its frame on the stack is the declaration. */
    public static <T, E extends Exception> T declare(Work<T, E> work) throws E {
        return work.run();
    }

    /** Returns whether this thread runs a job, a listener, a test or the application's start. It reads the stack. */
    public static boolean isRunning() {
        return "main".equals(Thread.currentThread().getName()) || STACK.walk(frames -> frames.skip(1)
                .anyMatch(frame -> IS_STARTER.get(frame.getDeclaringClass())));
    }
}
