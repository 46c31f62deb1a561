// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.Idempotent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ReflectionUtils;

/** Makes points of the calls to the beans that {@link AutoConfigureCrashTest#calls} names. */
final class BeanProbes implements BeanPostProcessor, SmartInitializingSingleton {
    private final Probes probes;
    private final ConfigurableListableBeanFactory beans;
    private final Set<Class<?>> types = ConcurrentHashMap.newKeySet();
    private final Set<Class<?>> probed = ConcurrentHashMap.newKeySet();

    BeanProbes(Probes probes, ConfigurableListableBeanFactory beans) {
        this.probes = probes;
        this.beans = beans;
    }

    void add(Class<?>[] named) {
        types.addAll(List.of(named));
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        List<Class<?>> matching = types.stream().filter(type -> type.isInstance(bean)).toList();
        if (matching.isEmpty()) {
            return bean;
        }
        Class<?> type = matching.get(0);
        Class<?> actual = AopUtils.getTargetClass(bean);
        if (AopUtils.canApply(new AnnotationMatchingPointcut(null, Idempotent.class, true), actual)) {
            throw refusal(type, "has protected methods, which are points already. Remove it, or name its client");
        }
        boolean isFinal = Modifier.isFinal(actual.getModifiers());
        if (isFinal && !type.isInterface()) {
            throw refusal(type, "is final. Name an interface of it, or use crashTest.call()");
        }
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(!isFinal);
        factory.addAdvice((MethodInterceptor) call -> ReflectionUtils.isObjectMethod(call.getMethod()) ? call.proceed()
                : probes.<Object, Throwable>opaqueCall(type.getSimpleName() + "." + call.getMethod().getName() + "()",
                        call::proceed, failure -> asDeclared(failure, call.getMethod())));
        probed.addAll(matching);
        Object proxy = factory.getProxy(beans.getBeanClassLoader());
        copyFields(bean, proxy);
        return proxy;
    }

    /** Final methods, and tests that read a fake's list, use the fields of the proxy itself. */
    static void copyFields(Object bean, Object proxy) {
        Class<?> actual = AopUtils.getTargetClass(bean);
        if (actual.isInstance(proxy)) {
            ReflectionUtils.doWithFields(actual, field -> field.set(proxy, field.get(bean)),
                    field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible());
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        for (Class<?> type : types) {
            if (beans.getBeansOfType(type).isEmpty()) {
                throw refusal(type, "is not the type of any bean. Name the type that the application injects");
            }
            if (!probed.contains(type)) {
                throw refusal(type, "is a mock or was created too early. Remove it, and use crashTest.call()");
            }
        }
    }

    private static Exception asDeclared(IOException failure, Method method) {
        return ReflectionUtils.declaresException(method, failure.getClass()) ? failure
                : new UncheckedIOException(failure);
    }

    private static IllegalArgumentException refusal(Class<?> type, String problem) {
        return new IllegalArgumentException("@AutoConfigureCrashTest(calls): " + type.getName() + " " + problem + ".");
    }
}
