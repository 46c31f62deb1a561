// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.connection.StartupErrors;
import io.nebis.spring.support.Getters;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Registers the Actuator health indicator {@code nebis}. Spring Boot 3 and 4 have the same interface in different
 * packages, so the indicator is a proxy.
 */
final class EngineHealth implements ImportBeanDefinitionRegistrar {
    private static final String BEAN = "nebisHealthIndicator";

    private final Environment environment;
    private final ClassLoader loader;

    EngineHealth(Environment environment, ClassLoader loader) {
        this.environment = environment;
        this.loader = loader;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
        Class<?> type = indicatorType(loader);
        boolean enabled = environment.getProperty("management.health.nebis.enabled", Boolean.class,
                environment.getProperty("management.health.defaults.enabled", Boolean.class, true));
        if (type != null && enabled && !registry.containsBeanDefinition(BEAN)) {
            RootBeanDefinition definition = new RootBeanDefinition(Factory.class);
            definition.setTargetType(ResolvableType.forClassWithGenerics(Factory.class, type));
            registry.registerBeanDefinition(BEAN, definition);
        }
    }

    private static Class<?> indicatorType(ClassLoader loader) {
        return Getters.firstClass(loader, "org.springframework.boot.health.contributor.HealthIndicator",
                "org.springframework.boot.actuate.health.HealthIndicator");
    }

    /** A class and not a supplier, because AOT processing must be able to write the bean's definition as code. */
    static final class Factory<T> implements FactoryBean<T>, BeanFactoryAware {
        private final Class<?> type = indicatorType(EngineHealth.class.getClassLoader());
        private BeanFactory beans;
        private volatile NativeEngine engine;

        @Override
        public void setBeanFactory(BeanFactory factory) {
            beans = factory;
        }

        @Override
        public Class<?> getObjectType() {
            return type;
        }

        @Override
        @SuppressWarnings("unchecked")
        public T getObject() {
            engine = beans.getBean(NativeEngine.class);
            return (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this::invoke);
        }

        private Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            return switch (method.getName()) {
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                case "toString" -> BEAN;
                default -> health(method.getReturnType());
            };
        }

        private Object health(Class<?> healthType) throws ReflectiveOperationException {
            Map<String, Object> details = EngineJson.parseMap(StartupErrors.withPropertyNames(engine.health()));
            boolean ready = Boolean.TRUE.equals(details.remove("ready"));
            String status = Boolean.TRUE.equals(details.remove("draining")) ? "OUT_OF_SERVICE" : ready ? "UP" : "DOWN";
            Object builder = healthType.getMethod("status", String.class).invoke(null, status);
            builder.getClass().getMethod("withDetails", Map.class).invoke(builder, details);
            return builder.getClass().getMethod("build").invoke(builder);
        }
    }
}
