// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.RepeatSubmitException;
import java.lang.reflect.Method;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.interceptor.AsyncExecutionAspectSupport;
import org.springframework.aop.interceptor.SimpleAsyncUncaughtExceptionHandler;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.annotation.AsyncConfigurer;

/** Spring's default handler for the exceptions of {@code @Async} methods, to which a repeat in progress is no error. */
final class BackgroundRepeats extends SimpleAsyncUncaughtExceptionHandler {
    private static final Log LOG = LogFactory.getLog(BackgroundRepeats.class);

    /** The application's own handler stays. {@code bean} may be null. */
    static void logQuietly(Object bean, BeanFactory beans) {
        for (Advisor advisor : bean instanceof Advised proxy ? proxy.getAdvisors() : new Advisor[0]) {
            if (advisor.getAdvice() instanceof AsyncExecutionAspectSupport async && beans
                    .getBeanProvider(AsyncConfigurer.class).stream()
                    .allMatch(configurer -> configurer.getAsyncUncaughtExceptionHandler() == null)) {
                async.setExceptionHandler(new BackgroundRepeats());
            }
        }
    }

    @Override
    public void handleUncaughtException(Throwable failure, Method method, Object... arguments) {
        if (failure instanceof RepeatSubmitException repeat && "in-progress".equals(repeat.getProblem())) {
            LOG.info("A repeat of " + method.getName() + "() did not run, because its first call is in progress");
        } else {
            super.handleUncaughtException(failure, method, arguments);
        }
    }
}
