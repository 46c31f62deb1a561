// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/** Puts a proxy around each DataSource bean, so that {@link Effects} also sees writes outside a transaction. */
public final class DataSourceWatcher implements BeanPostProcessor, Ordered {
    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.ConfigurableTransactionManager", DataSourceWatcher.class.getClassLoader());

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    /** Null outside a crash test. */
    private final ConnectionProbe probe;
    private final SingletonSupplier<Boolean> enabled;

    /** Creates the post-processor. */
    public DataSourceWatcher(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        probe = ConnectionProbe.find(beans, ConnectionProbe.class);
        enabled = SingletonSupplier.of(() -> hasEngine(beans));
    }

    /** Without an engine, methods run unprotected, and nothing needs to be watched. */
    static boolean hasEngine(ConfigurableListableBeanFactory beans) {
        return beans.getBeanNamesForType(NativeEngine.class, true, false).length > 0;
    }

    /** Returns why a blocking method cannot have its writes watched, or null. */
    public String obstacle() {
        if (names().isEmpty()) {
            return "the application has no DataSource bean";
        }
        return unwatched().map(name -> "the DataSource '" + name + "' has no proxy, because its class is final or it "
                + "was created too early or in a parent context").orElse(null);
    }

    /** With an order, it also sees a data source that another post-processor needs, such as Shiro's. */
    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (HAS_TRANSACTIONS) {
            UnwatchedTransactions.listenTo(bean);
        }
        if (!(bean instanceof DataSource) || !enabled.obtain() && probe == null) {
            return bean;
        }
        int modifiers = bean.getClass().getModifiers();
        boolean subclass = Modifier.isPublic(modifiers) && !Proxy.isProxyClass(bean.getClass());
        if (subclass && (Modifier.isFinal(modifiers)
                || Modifier.isFinal(ReflectionUtils.findMethod(bean.getClass(), "getConnection").getModifiers()))) {
            if (!enabled.obtain() || !isDeclaredAsInterface(name)) {
                return bean;
            }
            subclass = false;
        }
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(subclass);
        factory.addAdvice(new Connections(enabled.obtain(), probe));
        Object proxy = factory.getProxy(beans.getBeanClassLoader());
        copyFields(bean, proxy);
        if (enabled.obtain()) {
            watched.add(name);
        }
        return proxy;
    }

    private List<String> names() {
        return List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, DataSource.class, false, false));
    }

    private Optional<String> unwatched() {
        return names().stream().filter(name ->
                !isWatched(name) && (beans.containsSingleton(name) || !beans.containsLocalBean(name)))
                .findFirst();
    }

    /** No post-processor sees the proxy of a {@code @RefreshScope} bean, but each of its targets is watched. */
    private boolean isWatched(String name) {
        String target = ScopedProxyUtils.getTargetBeanName(name);
        if (!watched.contains(name) && beans.containsLocalBean(target)) {
            beans.getBean(target); // it may not have been created yet
        }
        return watched.contains(name) || watched.contains(target);
    }

    /** No other bean can then expect the class, so a proxy of its interfaces serves. */
    private boolean isDeclaredAsInterface(String name) {
        return beans.containsBeanDefinition(name)
                && beans.getMergedBeanDefinition(name).getResolvableType().toClass().isInterface();
    }

    /** Final methods and Spring Boot's pool metrics read the fields of the proxy itself. */
    private static void copyFields(Object bean, Object proxy) {
        ReflectionUtils.doWithFields(ClassUtils.getUserClass(bean), field -> field.set(proxy, field.get(bean)),
                field -> !Modifier.isStatic(field.getModifiers()) && field.getDeclaringClass().isInstance(proxy)
                        && !Supertypes.isJdk(field.getDeclaringClass()) && field.trySetAccessible());
    }

    private static final class Connections implements MethodInterceptor {
        private final boolean watches;
        private final ConnectionProbe probe;
        private volatile boolean poolStarted;

        Connections(boolean watches, ConnectionProbe probe) {
            this.watches = watches;
            this.probe = probe;
        }

        @Override
        public Object invoke(MethodInvocation call) throws Throwable {
            Object result = call.proceed();
            if (!(result instanceof Connection connection)) {
                return result;
            }
            if (!poolStarted) {
                poolStarted = true;
                copyFields(call.getThis(), ((ProxyMethodInvocation) call).getProxy());
            }
            Class<?> declared = call.getMethod().getReturnType();
            if (watches) {
                return WatchedConnection.wrap(connection, declared, probe);
            }
            return probe.probe(connection, declared);
        }
    }
}
