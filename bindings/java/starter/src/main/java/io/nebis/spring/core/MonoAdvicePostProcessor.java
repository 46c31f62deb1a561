// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.replay.AuthorizedMonoAdvice;
import io.nebis.spring.value.ReturnTypes;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;

/** Makes {@link AuthorizedMonoAdvice} the innermost advice of each protected method that returns a Mono. */
final class MonoAdvicePostProcessor implements SmartInstantiationAwareBeanPostProcessor {
    private final ProtectedMethods methods;
    private final Advisor inner = new StaticMethodMatcherPointcutAdvisor(new AuthorizedMonoAdvice()) {
        @Override
        public boolean matches(Method method, Class<?> type) {
            return ReturnTypes.returnsMono(AopUtils.getMostSpecificMethod(method, type))
                    && OuterAdvisor.POINTCUT.getMethodMatcher().matches(method, type) && methods.isEnabled();
        }
    };

    MonoAdvicePostProcessor(ProtectedMethods methods) {
        this.methods = methods;
    }

    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        return postProcessAfterInitialization(bean, name);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(layer)) {
            if (Arrays.stream(proxy.getAdvisors()).anyMatch(OuterAdvisor.class::isInstance)
                    && proxy.indexOf(inner) < 0) {
                proxy.addAdvisor(inner);
            }
        }
        return bean;
    }
}
