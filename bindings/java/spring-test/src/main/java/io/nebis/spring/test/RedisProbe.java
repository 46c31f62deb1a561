// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Modifier;
import java.util.Set;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.dao.QueryTimeoutException;

/**
 * Makes points of the calls through Spring Data Redis that follow a commit, such as the eviction of a cache. Redis
 * carries the command out and its reply times out, so no lock of the application stays behind.
 */
final class RedisProbe implements BeanPostProcessor {
    static final String FACTORY = "org.springframework.data.redis.connection.RedisConnectionFactory";
    private static final Set<String> CONNECTION = Set.of("org.springframework.data.redis.connection.RedisConnection");
    private static final Pattern NO_COMMAND = Pattern.compile(
            "close|is[A-Z].*|openPipeline|get(Native|Sentinel)Connection|getSubscription|equals|hashCode|toString");

    private final Probes probes;

    RedisProbe(Probes probes) {
        this.probes = probes;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!Supertypes.include(bean.getClass(), Set.of(FACTORY)) || Modifier.isFinal(bean.getClass().getModifiers())) {
            return bean;
        }
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(true);
        factory.addAdvice((MethodInterceptor) call -> {
            Object result = call.proceed();
            return result != null && followsCommit() && Supertypes.include(result.getClass(), CONNECTION)
                    ? probe(result) : result;
        });
        Object proxy = factory.getProxy(bean.getClass().getClassLoader());
        BeanProbes.copyFields(bean, proxy);
        return proxy;
    }

    private boolean followsCommit() {
        return probes.isProbing() && probes.thread().attempt.hasCommitted;
    }

    /** Takes a connection, or one of its groups of commands. */
    private Object probe(Object commands) {
        ProxyFactory factory = new ProxyFactory(commands);
        factory.addAdvice((MethodInterceptor) this::send);
        return factory.getProxy(commands.getClass().getClassLoader());
    }

    private Object send(MethodInvocation call) throws Throwable {
        String name = call.getMethod().getName();
        Object reply = call.proceed();
        if (reply != null && name.matches("commands|\\w+Commands")) {
            return probe(reply);
        }
        if (!NO_COMMAND.matcher(name).matches() && followsCommit()
                && probes.reach(Point.Kind.AFTER_REDIS, "Redis " + name + "()")) {
            throw new QueryTimeoutException(Probes.INJECTED);
        }
        return reply;
    }
}
