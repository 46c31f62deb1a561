// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.watch.effects.ConnectionProbe;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/** Defines the beans of {@link AutoConfigureCrashTest}. */
final class CrashTestRegistrar implements ImportBeanDefinitionRegistrar {
    private final ConfigurableListableBeanFactory beans;

    CrashTestRegistrar(BeanFactory beans) {
        this.beans = (ConfigurableListableBeanFactory) beans;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata test, BeanDefinitionRegistry registry) {
        if (!beans.containsLocalBean(ConnectionProbe.BEAN_NAME)) {
            Probes probes = new Probes(new SourceLines(beans));
            BeanProbes named = new BeanProbes(probes, beans);
            define(registry, ConnectionProbe.BEAN_NAME, probes);
            define(registry, "nebisCrashBeanProbes", named);
            define(registry, "nebisCrashTest", new CrashTest(probes, beans));
            if (has("jakarta.servlet.Filter")) {
                define(registry, "nebisCrashFilter", new ServletProbe(probes));
            }
            if (has(RedisProbe.FACTORY)) {
                define(registry, "nebisCrashRedisProbe", new RedisProbe(probes));
            }
            if (has("org.springframework.web.client.RestClient")) {
                define(registry, "nebisCrashRestProbe", new RestProbe(probes));
            }
            if (has("org.springframework.web.reactive.function.client.WebClient")) {
                define(registry, "nebisCrashWebClientProbe", new WebClientProbe(probes));
            }
        }
        beans.getBean("nebisCrashBeanProbes", BeanProbes.class)
                .add(test.getAnnotations().get(AutoConfigureCrashTest.class).getClassArray("calls"));
    }

    private boolean has(String type) {
        return ClassUtils.isPresent(type, beans.getBeanClassLoader());
    }

    private static void define(BeanDefinitionRegistry registry, String name, Object bean) {
        RootBeanDefinition definition = new RootBeanDefinition(bean.getClass());
        definition.setInstanceSupplier(() -> bean);
        definition.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
        registry.registerBeanDefinition(name, definition);
    }
}
