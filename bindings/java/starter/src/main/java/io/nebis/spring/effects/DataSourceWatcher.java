// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.spring.json.Supertypes;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Puts a proxy around each DataSource bean, so that {@link Effects} also sees writes outside a transaction. Only the
 * connections that a watched attempt opens are wrapped. An application with the defaults of 0.2 is left alone.
 */
public final class DataSourceWatcher implements BeanPostProcessor, Ordered {
    private static final Log LOG = LogFactory.getLog(DataSourceWatcher.class);
    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.ConfigurableTransactionManager", DataSourceWatcher.class.getClassLoader());

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private final SingletonSupplier<Boolean> needed;
    private final SingletonSupplier<Boolean> complete = SingletonSupplier.of(this::checkComplete);

    /** Creates the post-processor. */
    public DataSourceWatcher(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        needed = SingletonSupplier.of(() -> WatchedOperations.exist(beans, environment));
    }

    /** Returns whether every DataSource bean is watched. Otherwise nothing shows that a failed call wrote nothing. */
    public boolean isComplete() {
        return complete.obtain();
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
        if (!(bean instanceof DataSource) || !needed.obtain()) {
            return bean;
        }
        int modifiers = bean.getClass().getModifiers();
        boolean subclass = Modifier.isPublic(modifiers) && !Proxy.isProxyClass(bean.getClass());
        if (subclass && (Modifier.isFinal(modifiers)
                || Modifier.isFinal(ReflectionUtils.findMethod(bean.getClass(), "getConnection").getModifiers()))) {
            return bean;
        }
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(subclass);
        factory.addAdvice(new Connections());
        Object proxy = factory.getProxy(beans.getBeanClassLoader());
        copyFields(bean, proxy);
        watched.add(name);
        return proxy;
    }

    private boolean checkComplete() {
        for (String name : BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, DataSource.class, false, false)) {
            if (!watched.contains(name) && (beans.containsSingleton(name) || !beans.containsLocalBean(name))) {
                LOG.warn("Nebis cannot watch the DataSource '" + name + "', so a failed call keeps its key even if it "
                        + "wrote nothing. Set `defaults` as a property and use a class that is not final, or list "
                        + "the business exceptions in retryable-exceptions.");
                return false;
            }
        }
        return true;
    }

    /** Final methods and Spring Boot's pool metrics read the fields of the proxy itself. */
    private static void copyFields(Object bean, Object proxy) {
        ReflectionUtils.doWithFields(ClassUtils.getUserClass(bean), field -> field.set(proxy, field.get(bean)),
                field -> !Modifier.isStatic(field.getModifiers()) && field.getDeclaringClass().isInstance(proxy)
                        && !Supertypes.isJdk(field.getDeclaringClass()) && field.trySetAccessible());
    }

    private static final class Connections implements MethodInterceptor {
        private volatile boolean poolStarted;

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
            Effects effects = Effects.current();
            return effects == null ? connection
                    : WatchedConnection.wrap(connection, call.getMethod().getReturnType(), effects);
        }
    }
}
