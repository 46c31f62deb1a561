// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.library.NativeLibrary;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.caller.SecurityCaller;
import io.nebis.spring.connection.LoginFollower;
import io.nebis.spring.connection.RedisProbe;
import io.nebis.spring.connection.SpringConnections;
import io.nebis.spring.connection.StartupErrors;
import io.nebis.spring.support.Getters;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.security.core.context.SecurityContextHolderStrategy;

/** Opens the engine with the application's properties, and connects it to logging, metrics, health and security. */
@AutoConfiguration
@Conditional(OnNebisEnabled.class)
@Import(EngineHealth.class)
public class NebisEngineAutoConfiguration {
    @Bean
    @DependsOnDatabaseInitialization
    NebisSettings nebisSettings(Environment environment, ConfigurableListableBeanFactory beans,
                                ObjectProvider<NebisSettingsCustomizer> customizers) {
        NebisSettings settings = SettingsReader.read(environment, () -> DeclaredOperations.names(beans));
        NativeLibrary.load(environment.getProperty(NativeLibrary.PATH_PROPERTY),
                environment.getProperty(NativeLibrary.EXTRACT_TO_PROPERTY));
        new SpringConnections(settings, environment, beans).apply();
        customizers.orderedStream().forEach(customizer -> customizer.customize(settings));
        return settings;
    }

    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    NativeEngine nebisEngine(NebisSettings settings, ConfigurableListableBeanFactory beans) {
        NativeEngine engine = open(settings);
        // Spring destroys dependent beans first, so the engine can still write its last results.
        Stream.of("javax.sql.DataSource", "org.springframework.data.redis.connection.RedisConnectionFactory")
                .map(name -> Getters.firstClass(beans.getBeanClassLoader(), name)).filter(Objects::nonNull)
                .flatMap(type -> Stream.of(beans.getBeanNamesForType(type, false, false)))
                .filter(beans::containsSingleton).forEach(name -> beans.registerDependentBean(name, "nebisEngine"));
        try {
            RedisProbe.check(engine, settings);
        } catch (RuntimeException e) {
            engine.close();
            throw e;
        }
        return engine;
    }

    private static NativeEngine open(NebisSettings settings) {
        try {
            return NativeEngine.open(null, null, settings.assignments(),
                    NativeEngine.IGNORE_ENVIRONMENT | NativeEngine.QUEUE_LOG, settings.createHosts());
        } catch (NativeException e) {
            if (settings.fallBack(e)) {
                return open(settings);
            }
            throw StartupErrors.explain(e, settings);
        }
    }

    @Bean
    @Lazy(false)
    EngineLog nebisLog(NativeEngine engine, EmbeddedDashboard dashboard) {
        return new EngineLog(engine, dashboard::url);
    }

    @Bean
    EmbeddedDashboard nebisDashboard(NativeEngine engine, NebisSettings settings) {
        return new EmbeddedDashboard(engine, settings);
    }

    @Bean
    @Lazy(false)
    LoginFollower nebisLogins(NativeEngine engine, NebisSettings settings) {
        return new LoginFollower(engine, settings.followedLogins());
    }

    @Bean
    EngineDrain nebisDrain(NativeEngine engine, NebisSettings settings, ApplicationContext context) {
        return new EngineDrain(engine, settings, context);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static class Metrics {
        @Bean
        EngineMetrics nebisMetrics(NativeEngine engine) {
            return new EngineMetrics(engine::metrics);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SecurityContextHolderStrategy.class)
    static class Security {
        @Bean
        @ConditionalOnMissingBean
        IdempotentCallerResolver nebisSecurityCaller(ObjectProvider<SecurityContextHolderStrategy> strategy) {
            return new SecurityCaller(strategy.getIfUnique());
        }
    }
}
