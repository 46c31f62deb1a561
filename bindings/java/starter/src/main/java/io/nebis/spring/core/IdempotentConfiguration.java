// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentTokenService;
import io.nebis.spring.attempt.SubmittedTask;
import io.nebis.spring.boot.NebisSettingsCustomizer;
import io.nebis.spring.boot.RefreshWarning;
import io.nebis.spring.caller.TaskCallers;
import io.nebis.spring.declare.ApplicationSettings;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.OperationPolicy;
import io.nebis.spring.reactive.RequestFilter;
import io.nebis.spring.reactive.WebFluxAdapter;
import io.nebis.spring.recovery.BeanResolver;
import io.nebis.spring.recovery.ContextReadiness;
import io.nebis.spring.recovery.OperatorBean;
import io.nebis.spring.support.Workers;
import io.nebis.spring.watch.ExecutorHook;
import io.nebis.spring.watch.effects.DataSourceWatcher;
import io.nebis.spring.watch.effects.DoubtResolver;
import io.nebis.spring.watch.effects.R2dbcWatcher;
import io.nebis.spring.web.BodyAdvice;
import io.nebis.spring.web.ControllerAdapter;
import io.nebis.spring.web.OpenRequestAdvice;
import io.nebis.spring.web.OpenRequestFilter;
import io.nebis.spring.web.ProblemResolver;
import io.nebis.spring.web.RefusalResolver;
import io.nebis.spring.web.TaskHeaders;
import io.nebis.spring.web.ViewCapture;
import java.util.List;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.web.servlet.ViewResolver;
import org.springframework.web.servlet.handler.MappedInterceptor;

/** Protects the {@code @Idempotent} methods of a context that has a {@link io.nebis.engine.NativeEngine} bean. */
@AutoConfiguration
@Import(IdempotentConfiguration.Proxies.class)
public class IdempotentConfiguration {
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ProtectedMethods nebisProtectedMethods(ConfigurableListableBeanFactory beans) {
        return new ProtectedMethods(beans);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static OuterAdvisor nebisAdvisor(ProtectedMethods methods) {
        return new OuterAdvisor(methods);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static HarmlessAdvisor nebisHarmlessAdvisor() {
        return new HarmlessAdvisor();
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static IdempotentPostProcessor nebisPostProcessor(ConfigurableListableBeanFactory beans, ProtectedMethods methods) {
        return new IdempotentPostProcessor(beans, methods);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static DataSourceWatcher nebisDataSourceWatcher(ConfigurableListableBeanFactory beans) {
        return new DataSourceWatcher(beans);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static R2dbcWatcher nebisR2dbcWatcher(ConfigurableListableBeanFactory beans) {
        return new R2dbcWatcher(beans);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    @ConditionalOnClass(name = "reactor.core.publisher.Mono")
    static MonoAdvicePostProcessor nebisMonoPostProcessor(ProtectedMethods methods) {
        return new MonoAdvicePostProcessor(methods);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static DoubtResolver nebisDoubtResolver(ConfigurableListableBeanFactory beans, Environment environment) {
        return new DoubtResolver(beans, environment);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static TaskCallers nebisTaskCallers() {
        return new TaskCallers();
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static TaskHeaders nebisTaskHeaders() {
        return new TaskHeaders();
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ExecutorHook nebisExecutorHook(BeanFactory beans) {
        return new ExecutorHook(List.of(beans.getBean(TaskCallers.class)::decorate,
                beans.getBean(TaskHeaders.class)::decorate, SubmittedTask::decorate));
    }

    @Bean
    static RefreshWarning nebisRefreshWarning() {
        return new RefreshWarning();
    }

    @Bean
    static ContextReadiness nebisContextReadiness() {
        return new ContextReadiness();
    }

    @Bean
    ApplicationSettings nebisApplicationSettings(BeanFactory beans) {
        return new ApplicationSettings(beans);
    }

    @Bean
    NebisSettingsCustomizer nebisBeanNames(ApplicationSettings application, BeanFactory beans) {
        return settings -> {
            for (String key : settings.keys()) {
                if (application.take(key, settings.get(key))
                        || key.endsWith(OperationPolicy.RESOLVER) && BeanResolver.isBean(beans, settings.get(key))) {
                    settings.remove(key);
                }
            }
        };
    }

    @Bean
    @ConditionalOnMissingBean
    IdempotentTokenService idempotentTokenService(ConfigurableBeanFactory beans) {
        return new Tokens(beans);
    }

    @Bean
    IdempotentOperator nebisOperator(ProtectedMethods methods, BeanFactory beans) {
        return new OperatorBean(methods, beans);
    }

    @Bean
    @ConditionalOnClass(name = "org.springframework.test.context.TestContext")
    IdempotentRecords idempotentRecords(ProtectedMethods methods) {
        return new TestRecords(methods);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = {"org.springframework.web.servlet.HandlerExceptionResolver", "jakarta.servlet.Servlet"})
    static class Web {
        @Bean
        ProblemResolver nebisProblemResolver() {
            return new ProblemResolver();
        }

        @Bean
        RefusalResolver nebisRefusalResolver(ApplicationContext context) {
            return new RefusalResolver(context);
        }

        @Bean
        OpenRequestFilter nebisOpenRequestFilter() {
            return new OpenRequestFilter();
        }

        @Bean
        OpenRequestAdvice nebisOpenRequestAdvice() {
            return new OpenRequestAdvice();
        }

        @Bean
        ControllerAdapter nebisControllerAdapter(ApplicationContext context, ProtectedMethods methods) {
            return new ControllerAdapter(context, handler -> methods.handler(handler.getMethod(), handler.getBean()));
        }

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static BodyAdvice nebisBodyAdvice() {
            return new BodyAdvice();
        }

        @Bean
        MappedInterceptor nebisViewCapture(ObjectProvider<ViewResolver> resolvers) {
            return new MappedInterceptor(null, new ViewCapture(resolvers));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class WebFlux {
        /** As many as Tomcat has by default. */
        private static final int MAX_WORKERS = 200;

        @Bean(Collaborators.WEBFLUX_FILTER)
        RequestFilter nebisWebFluxFilter() {
            return new RequestFilter();
        }

        @Bean
        WebFluxAdapter nebisWebFluxAdapter(ApplicationContext context, ProtectedMethods methods) {
            return new WebFluxAdapter(context, Workers.create("nebis-web", MAX_WORKERS, context.getClassLoader()),
                    handler -> methods.handler(handler.getMethod(), handler.getBean()));
        }
    }

    /** Makes proxies even with spring.aop.auto=false. */
    static class Proxies implements ImportBeanDefinitionRegistrar {
        @Override
        public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
            AopConfigUtils.registerAutoProxyCreatorIfNecessary(registry);
        }
    }
}
