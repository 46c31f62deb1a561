// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.IdempotentStep;
import java.util.concurrent.Semaphore;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.slf4j.LoggerFactory;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.stereotype.Component;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Only for the demonstration: a request stops for good at the point that its header names, until the process dies. */
@Component
class Pauses {
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor pausesAroundSteps() {
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(
                AnnotationMatchingPointcut.forMethodAnnotation(IdempotentStep.class),
                (MethodInterceptor) new Pauses()::around);
        advisor.setOrder(0); // outside Nebis
        return advisor;
    }

    void at(String point) {
        if (RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                && point.equals(current.getRequest().getHeader("X-Pause"))) {
            LoggerFactory.getLogger(Pauses.class).info("paused {}.", current.getRequest().getHeader("X-Pause-Id"));
            new Semaphore(0).acquireUninterruptibly();
        }
    }

    private Object around(MethodInvocation call) throws Throwable {
        String step = call.getMethod().getAnnotation(IdempotentStep.class).value();
        at("before " + step);
        Object value = call.proceed();
        at("after " + step);
        return value;
    }
}
