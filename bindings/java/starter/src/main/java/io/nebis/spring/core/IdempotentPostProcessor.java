// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.attempt.RunningAttempt;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.support.Mocks;
import io.nebis.spring.support.Wrappers;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.util.ClassUtils;

/**
 * Adds the inner advice to each protected bean, and checks and registers its methods at start-up. It has no order, so
 * it runs after the post-processors of Spring and Seata, and its advice is the innermost.
 */
final class IdempotentPostProcessor implements SmartInstantiationAwareBeanPostProcessor, SmartInitializingSingleton {
    private final Advisor inner =
            new DefaultPointcutAdvisor(OuterAdvisor.POINTCUT, (MethodInterceptor) RunningAttempt::inside);
    private final ConfigurableListableBeanFactory beans;
    private final ProtectedMethods methods;
    private final Map<Class<?>, List<Method>> checked = new ConcurrentHashMap<>();

    IdempotentPostProcessor(ConfigurableListableBeanFactory beans, ProtectedMethods methods) {
        this.beans = beans;
        this.methods = methods;
    }

    /** In a circular reference, the proxy is made early and the method below sees only the bean itself. */
    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        return postProcessAfterInitialization(bean, name);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof AopInfrastructureBean)) {
            check(Wrappers.targetClass(bean));
            addInnerAdvice(bean);
        }
        if (bean instanceof Advised proxy && !proxy.isFrozen()) {
            HarmlessAdvisor.moveToFront(proxy);
        }
        return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (!methods.isEnabled()) {
            methods.problems().report();
            return;
        }
        for (String name : beans.getBeanDefinitionNames()) {
            if (beans.getBeanDefinition(name).isAbstract()) {
                continue;
            }
            Object bean = beans.getSingleton(name);
            Class<?> declared = bean == null ? beans.getType(name, false) : Wrappers.targetClass(bean);
            if (declared == null || declared.isInterface() || bean instanceof AopInfrastructureBean) {
                continue;
            }
            Class<?> type = ClassUtils.getUserClass(declared);
            for (Method method : check(type)) {
                if (bean != null && !addInnerAdvice(bean) && !Mocks.isMock(bean)) {
                    methods.problems().add(StartupChecks.refusal(method, "the bean '" + name + "' has no proxy, "
                            + "probably because a BeanPostProcessor needs it; inject it there with @Lazy", null));
                }
                methods.noteBean(type, name);
                methods.registerAtStart(method, type);
                BackgroundRepeats.logQuietly(bean, beans);
            }
        }
        methods.started(Arrays.stream(beans.getSingletonNames()).map(beans::getSingleton)
                .anyMatch(bean -> bean != null && Mocks.isMock(bean)));
    }

    private List<Method> check(Class<?> type) {
        return checked.computeIfAbsent(type, unused -> StartupChecks.protectedMethods(type, methods.problems()::add));
    }

    /** Appends the inner advice to the proxy that has the outer advice. Returns false if there is none. */
    private boolean addInnerAdvice(Object bean) {
        for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(layer)) {
            if (Arrays.stream(proxy.getAdvisors()).anyMatch(OuterAdvisor.class::isInstance)) {
                if (proxy.indexOf(inner) < 0) {
                    proxy.addAdvisor(inner);
                }
                return true;
            }
        }
        return false;
    }
}
