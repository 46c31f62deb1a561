// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.Mocks;
import io.nebis.spring.watch.SpringFields;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.http.HttpMethod;
import org.springframework.http.StreamingHttpOutputMessage.Body;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/**
 * Watches RestClient, RestTemplate and their builders, through their request factories. It adds no interceptor, because
 * a client that has one holds every request body in memory.
 */
final class RestWatcher implements BeanPostProcessor {
    /** Boot 4 has moved these types. Each builder's customizer is in its package. */
    private static final Set<String> TEMPLATE_BUILDERS = Set.of(
            "org.springframework.boot.web.client.RestTemplateBuilder",
            "org.springframework.boot.restclient.RestTemplateBuilder");
    private static final Set<Object> WATCHED_BUILDERS =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private static final MethodInterceptor WATCH_REQUESTS = call -> {
        Object result = call.proceed();
        return result instanceof ClientHttpRequest request && EffectScope.current() != null
                ? new WatchedRequest(request).proxy() : result;
    };

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof RestClient.Builder builder && isSprings(bean)) {
            return watchingItsClients(builder);
        }
        if (TEMPLATE_BUILDERS.contains(bean.getClass().getName()) && !Mocks.isMock(bean)) {
            Method add = ClassUtils.getMethod(bean.getClass(), "additionalCustomizers", Collection.class);
            return ReflectionUtils.invokeMethod(add, bean, List.of(customizerFor(bean.getClass())));
        }
        watch(bean);
        return bean;
    }

    /** Changes a client or a builder in place, unless it is watched. Returns false for any other object. */
    @SuppressWarnings("removal") // RestTemplate, which applications still use
    static boolean watch(Object object) {
        if (object instanceof RestTemplate template && !Mocks.isMock(object)) {
            if (SpringFields.TEMPLATE_FACTORY.get(template) instanceof ClientHttpRequestFactory own
                    && !isWatched(own)) {
                template.setRequestFactory(watched(own));
            }
        } else if (object instanceof RestClient && isSprings(object)) {
            watchClient(object);
        } else if (object instanceof RestClient.Builder builder && isSprings(object)) {
            if (WATCHED_BUILDERS.add(builder)) {
                builder.defaultRequest(request -> request.httpRequest(ChangingCalls::before));
            }
        } else {
            return false;
        }
        return true;
    }

    private static boolean isSprings(Object object) {
        return object.getClass().getPackageName().equals(RestClient.class.getPackageName()) && !Mocks.isMock(object);
    }

    /** Its builder serves {@code mutate()}. */
    private static void watchClient(Object client) {
        if (SpringFields.REST_FACTORY.get(client) instanceof ClientHttpRequestFactory own && !isWatched(own)) {
            ClientHttpRequestFactory factory = watched(own);
            SpringFields.REST_FACTORY.set(client, factory);
            SpringFields.REST_INTERCEPTING_FACTORY.set(client, null);
            ((RestClient.Builder) SpringFields.REST_BUILDER.get(client)).requestFactory(factory);
        }
    }

    /** The application may still give the builder another factory. */
    private static Object watchingItsClients(RestClient.Builder builder) {
        return Proxy.newProxyInstance(RestClient.class.getClassLoader(), new Class<?>[] {RestClient.Builder.class},
                (proxy, method, arguments) -> {
                    if (ReflectionUtils.isEqualsMethod(method)) {
                        return proxy == arguments[0];
                    }
                    Object result = AopUtils.invokeJoinpointUsingReflection(builder, method, arguments);
                    if (result instanceof RestClient.Builder next) {
                        return next == builder ? proxy : watchingItsClients(next);
                    }
                    watch(result);
                    return result;
                });
    }

    private static Object customizerFor(Class<?> builder) {
        ProxyFactory customizer = new ProxyFactory(new Object());
        customizer.addInterface(ClassUtils.resolveClassName(builder.getPackageName() + ".RestTemplateCustomizer",
                builder.getClassLoader()));
        customizer.addAdvice((MethodInterceptor) call -> {
            if (!"customize".equals(call.getMethod().getName())) {
                return call.proceed();
            }
            watch(call.getArguments()[0]);
            return null;
        });
        return customizer.getProxy(builder.getClassLoader());
    }

    private static boolean isWatched(ClientHttpRequestFactory factory) {
        return factory instanceof Advised proxy && proxy.indexOf(WATCH_REQUESTS) >= 0;
    }

    /** The factory keeps its class where it can, because applications cast it to set their timeouts. */
    private static ClientHttpRequestFactory watched(ClientHttpRequestFactory own) {
        Class<?> type = ClassUtils.getUserClass(own);
        Method create = ReflectionUtils.findMethod(type, "createRequest", URI.class, HttpMethod.class);
        ProxyFactory factory = new ProxyFactory(own);
        factory.setProxyTargetClass(Modifier.isPublic(type.getModifiers()) && !Modifier.isFinal(type.getModifiers())
                && !Modifier.isFinal(create.getModifiers()));
        factory.addAdvice(WATCH_REQUESTS);
        return (ClientHttpRequestFactory) factory.getProxy(type.getClassLoader());
    }

    /** A request has its headers only when it is executed. */
    private static final class WatchedRequest implements MethodInterceptor, Body {
        private final ClientHttpRequest request;
        /** Null unless the client asks for the body once it has a connection. */
        private Body body;
        private volatile boolean isWritten;

        WatchedRequest(ClientHttpRequest request) {
            this.request = request;
        }

        Object proxy() {
            ProxyFactory factory = new ProxyFactory(request);
            factory.addAdvice(this);
            return factory.getProxy(request.getClass().getClassLoader());
        }

        @Override
        public Object invoke(MethodInvocation call) throws Throwable {
            Object[] arguments = call.getArguments();
            if (arguments.length == 1 && arguments[0] instanceof Body given) {
                body = given;
                arguments[0] = this;
            }
            if (!"execute".equals(call.getMethod().getName())) {
                return call.proceed();
            }
            Runnable withdraw = ChangingCalls.before(request);
            try {
                return call.proceed();
            } catch (IOException | RuntimeException failure) {
                boolean hasBody = body != null && request.getHeaders().getContentLength() != 0;
                if (hasBody && !isWritten && ChangingCalls.isFailureToConnect(failure)) {
                    withdraw.run();
                }
                throw failure;
            }
        }

        @Override
        public void writeTo(OutputStream output) throws IOException {
            isWritten = true;
            body.writeTo(output);
        }

        @Override
        public boolean repeatable() {
            return body.repeatable();
        }
    }
}
