// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.arguments.ArgumentJson;
import io.nebis.spring.caller.Callers;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.key.ExpressionContext;
import io.nebis.spring.watch.effects.DataSourceWatcher;
import io.nebis.spring.web.CurrentRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.expression.EvaluationContext;
import org.springframework.util.ClassUtils;

/** What all protected methods of an application share. */
public record Collaborators(ConfigurableBeanFactory beans, NativeEngine engine, ApplicationSettings settings,
                            Callers callers, ArgumentJson argumentJson, ValueJson valueJson,
                            EvaluationContext expressions, DataSourceWatcher dataSources, String application,
                            String program) {
    public static final String WEBFLUX_FILTER = "nebisWebFluxFilter";

    public static Collaborators find(ConfigurableListableBeanFactory beans) {
        return new Collaborators(beans, beans.getBean(NativeEngine.class), beans.getBean(ApplicationSettings.class),
                new Callers(beans), new ArgumentJson(), ValueJson.of(beans), ExpressionContext.of(beans),
                beans.getBean(DataSourceWatcher.class),
                beans.getBean(Environment.class).getProperty("spring.application.name", ""), programOf(beans));
    }

    public boolean hasWebFlux() {
        return beans.containsBean(WEBFLUX_FILTER);
    }

    public boolean seesHttp() {
        return hasWebFlux() || CurrentRequest.hasServlets();
    }

    /** Returns the settings by which the engine tells this application from others. */
    List<String> identity() {
        return List.of("program=" + program, "application=" + application);
    }

    private static String programOf(ConfigurableListableBeanFactory beans) {
        return Arrays.stream(beans.getBeanDefinitionNames())
                .filter(name -> !beans.getBeanDefinition(name).isAbstract()).map(name -> beans.getType(name, false))
                .filter(Objects::nonNull).map(ClassUtils::getUserClass)
                .filter(type -> AnnotatedElementUtils.isAnnotated(type, SpringBootConfiguration.class))
                .map(Class::getName).findFirst().orElse("");
    }

    /** Returns the bean that a setting names or, if it is not set, the only bean of the type. Otherwise null. */
    public <T> T extension(OperationPolicy policy, String key, Class<T> type) {
        String name = policy.requested(key);
        if (name == null) {
            return beans.getBeanProvider(type).getIfUnique();
        }
        return policy.namesBean(key, name) ? beans.getBean(name, type) : null;
    }
}
