// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.Mocks;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/**
 * Watches the beans of RestClient, RestTemplate and their builders. It adds no interceptor, because a client that has
 * one holds every request body in memory.
 */
final class RestWatcher implements BeanPostProcessor {
    /** Boot 4 has moved these types. Each builder's customizer is in its package. */
    private static final Set<String> TEMPLATE_BUILDERS = Set.of(
            "org.springframework.boot.web.client.RestTemplateBuilder",
            "org.springframework.boot.restclient.RestTemplateBuilder");

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof RestTemplate template && !Mocks.isMock(bean)) {
            watch(template);
        } else if (bean instanceof RestClient.Builder builder && !Mocks.isMock(bean)) {
            watch(builder);
        } else if (bean instanceof RestClient client && "DefaultRestClient".equals(bean.getClass().getSimpleName())) {
            return watch(client.mutate()).build(); // any other class would be lost in the copy
        } else if (TEMPLATE_BUILDERS.contains(bean.getClass().getName()) && !Mocks.isMock(bean)) {
            Method add = ClassUtils.getMethod(bean.getClass(), "additionalCustomizers", Collection.class);
            return ReflectionUtils.invokeMethod(add, bean, List.of(customizerFor(bean.getClass())));
        }
        return bean;
    }

    private static RestClient.Builder watch(RestClient.Builder builder) {
        return builder.defaultRequest(request -> request.httpRequest(ChangingCalls::before));
    }

    private static Object customizerFor(Class<?> builder) {
        ProxyFactory customizer = new ProxyFactory(new Object());
        customizer.addInterface(ClassUtils.resolveClassName(builder.getPackageName() + ".RestTemplateCustomizer",
                builder.getClassLoader()));
        customizer.addAdvice((MethodInterceptor) call -> {
            if (!"customize".equals(call.getMethod().getName())) {
                return call.proceed();
            }
            watch((RestTemplate) call.getArguments()[0]);
            return null;
        });
        return customizer.getProxy(builder.getClassLoader());
    }

    /** The factory keeps its class where it can, because applications cast it to set their timeouts. */
    private static void watch(RestTemplate template) {
        Object own = new DirectFieldAccessor(template).getPropertyValue("requestFactory");
        if (!(own instanceof ClientHttpRequestFactory) || AopUtils.isAopProxy(own)) {
            return;
        }
        Method create = ReflectionUtils.findMethod(own.getClass(), "createRequest", URI.class, HttpMethod.class);
        int modifiers = own.getClass().getModifiers();
        ProxyFactory factory = new ProxyFactory(own);
        factory.setProxyTargetClass(Modifier.isPublic(modifiers) && !Modifier.isFinal(modifiers)
                && !Modifier.isFinal(create.getModifiers()));
        factory.addAdvice((MethodInterceptor) call -> {
            Object result = call.proceed();
            return result instanceof ClientHttpRequest request && EffectScope.current() != null
                    ? watched(request) : result;
        });
        template.setRequestFactory((ClientHttpRequestFactory) factory.getProxy(own.getClass().getClassLoader()));
    }

    /** It has its headers only when it is executed. */
    private static Object watched(ClientHttpRequest request) {
        ProxyFactory factory = new ProxyFactory(request);
        factory.addAdvice((MethodInterceptor) call -> {
            if ("execute".equals(call.getMethod().getName())) {
                ChangingCalls.before(request);
            }
            return call.proceed();
        });
        return factory.getProxy(request.getClass().getClassLoader());
    }
}
