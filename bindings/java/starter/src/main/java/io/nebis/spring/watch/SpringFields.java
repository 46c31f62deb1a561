// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch;

import io.nebis.spring.support.PrivateField;

/** The private fields of Spring's executors and HTTP clients through which Nebis watches them. */
public final class SpringFields {
    private static final String ADAPTER = "org.springframework.core.task.support.TaskExecutorAdapter";
    private static final String POOL = "org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor";
    private static final String REST_CLIENT = "org.springframework.web.client.DefaultRestClient";
    private static final String WEB_CLIENT = "org.springframework.web.reactive.function.client.DefaultWebClient";

    public static final PrivateField ASYNC_ADVISOR =
            PrivateField.of("advisor", "org.springframework.scheduling.annotation.AsyncAnnotationBeanPostProcessor");
    public static final PrivateField ASYNC_EXECUTOR =
            PrivateField.of("defaultExecutor", "org.springframework.aop.interceptor.AsyncExecutionAspectSupport");
    public static final PrivateField ADAPTER_OF_EXECUTOR =
            PrivateField.of("adaptedExecutor", "org.springframework.scheduling.concurrent.ConcurrentTaskExecutor");
    public static final PrivateField THREADS_OF_ADAPTER = PrivateField.of("concurrentExecutor", ADAPTER);
    public static final PrivateField THREADS_OF_POOL = PrivateField.of("threadPoolExecutor", POOL);
    public static final PrivateField TASK_DECORATOR =
            PrivateField.of("taskDecorator", ADAPTER, POOL, "org.springframework.core.task.SimpleAsyncTaskExecutor");

    public static final PrivateField TEMPLATE_FACTORY =
            PrivateField.of("requestFactory", "org.springframework.web.client.RestTemplate");
    public static final PrivateField REST_FACTORY = PrivateField.of("clientRequestFactory", REST_CLIENT);
    public static final PrivateField REST_INTERCEPTING_FACTORY =
            PrivateField.of("interceptingRequestFactory", REST_CLIENT);
    public static final PrivateField REST_BUILDER = PrivateField.of("builder", REST_CLIENT);
    public static final PrivateField WEB_FILTERS = PrivateField.of("filterFunctions", WEB_CLIENT);
    public static final PrivateField WEB_BUILDER = PrivateField.of("builder", WEB_CLIENT);

    private SpringFields() { }
}
