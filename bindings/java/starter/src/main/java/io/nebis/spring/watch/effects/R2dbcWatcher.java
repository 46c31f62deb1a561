// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/** Puts a proxy around each ConnectionFactory bean of an application whose writes are watched. */
public final class R2dbcWatcher implements BeanPostProcessor, Ordered {
    private static final String FACTORY = "io.r2dbc.spi.ConnectionFactory";
    private static final boolean AVAILABLE = isPresent(FACTORY) && isPresent("reactor.core.publisher.Mono");

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private final SingletonSupplier<Boolean> needed;

    /** Creates the post-processor. */
    public R2dbcWatcher(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        needed = SingletonSupplier.of(() -> DataSourceWatcher.hasEngine(beans));
    }

    /** Returns whether the application has R2DBC, whose writes a blocking method's {@link Effects} would miss. */
    public boolean hasFactories() {
        return !names(FACTORY).isEmpty();
    }

    /** Returns why a Mono cannot have its writes watched, or null. */
    public String obstacle() {
        if (!hasFactories()) {
            return "a Mono is watched only through R2DBC, and the application has no ConnectionFactory bean";
        }
        List<String> unseen = unseen();
        return unseen.isEmpty() ? null : "Nebis cannot see what a Mono writes through the beans " + unseen;
    }

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!AVAILABLE || !WatchedR2dbc.isFactory(bean) || !needed.obtain() || !canExtend(bean.getClass())) {
            return bean;
        }
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(true);
        factory.addAdvice((MethodInterceptor) call -> "create".equals(call.getMethod().getName())
                ? WatchedR2dbc.wrap(bean, call.proceed()) : call.proceed());
        watched.add(name);
        return factory.getProxy(beans.getBeanClassLoader());
    }

    private List<String> unseen() {
        List<String> unseen = names(FACTORY, "javax.sql.DataSource", "com.mongodb.reactivestreams.client.MongoClient",
                "org.springframework.transaction.TransactionManager");
        names(FACTORY).forEach(beans::getBean); // a lazy bean has no proxy yet
        unseen.removeAll(watched);
        unseen.removeAll(names("org.springframework.r2dbc.connection.R2dbcTransactionManager"));
        return unseen;
    }

    private List<String> names(String... types) {
        return Arrays.stream(types).filter(R2dbcWatcher::isPresent)
                .map(type -> ClassUtils.resolveClassName(type, R2dbcWatcher.class.getClassLoader()))
                .map(type -> BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false))
                .flatMap(Arrays::stream).collect(Collectors.toCollection(ArrayList::new));
    }

    private static boolean canExtend(Class<?> type) {
        return Proxy.isProxyClass(type) || !Modifier.isFinal(type.getModifiers())
                && !Modifier.isFinal(ReflectionUtils.findMethod(type, "create").getModifiers());
    }

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, R2dbcWatcher.class.getClassLoader());
    }
}
