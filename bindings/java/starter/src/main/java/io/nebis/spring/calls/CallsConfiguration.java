// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import feign.RequestInterceptor;
import io.nebis.engine.NativeEngine;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Watches the application's HTTP clients. The cloud starter watches those of WebClient and Feign itself. */
@AutoConfiguration(after = NebisEngineAutoConfiguration.class)
@ConditionalOnBean(NativeEngine.class)
public class CallsConfiguration {
    /** The name of a bean of the cloud starter. */
    public static final String CLOUD_STARTER = "nebisRestPostProcessor";

    @Bean
    static ClientsInFields nebisClientsInFields() {
        return new ClientsInFields();
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.client.RestClient")
    static class ForRest {
        @Bean
        static BeanPostProcessor nebisRestWatcher() {
            return new RestWatcher();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.reactive.function.client.WebClient")
    @ConditionalOnMissingBean(name = CLOUD_STARTER)
    static class ForWebClient {
        @Bean
        static BeanPostProcessor nebisWebClientWatcher() {
            return new WebClientWatcher();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = {"feign.RequestInterceptor", "org.springframework.http.HttpRequest"})
    @ConditionalOnMissingBean(name = CLOUD_STARTER)
    static class ForFeign {
        @Bean
        RequestInterceptor nebisFeignWatcher() {
            return request -> ChangingCalls.before(request.method(), "a Feign client", request.headers()::containsKey);
        }
    }
}
