// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.calls.CallsConfiguration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.web.server.WebFilter;

/** Protects the application's HTTP clients. It uses post-processors because Boot 4 moved the customizer types. */
@AutoConfiguration(before = CallsConfiguration.class)
public class NebisCloudAutoConfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(NebisCloudAutoConfiguration.class);

    @Bean(CallsConfiguration.CLOUD_STARTER)
    static BeanPostProcessor nebisRestPostProcessor(Environment environment) {
        Services services = new Services(environment);
        if (services.isEmpty()) {
            LOG.warn("No outgoing call gets an idempotency key. List the called services in nebis.clients.services.");
        } else if (!environment.containsProperty("spring.application.name")
                && environment.getProperty("nebis.idempotent.enabled", Boolean.class, true)) {
            throw new IllegalStateException("nebis.clients.services needs spring.application.name, because two "
                    + "applications without a name would send the same idempotency keys. Set it. If this application "
                    + "has already sent keys without a name, write `spring.application.name=`, which keeps them.");
        }
        return new RestPostProcessor(services);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "feign.Capability")
    static class ForFeign {
        @Bean
        FeignCapability nebisFeignCapability(Environment environment) {
            return new FeignCapability(new Services(environment));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.reactive.function.client.WebClient")
    static class ForWebClient {
        @Bean
        static BeanPostProcessor nebisWebClientPostProcessor(Environment environment) {
            return new WebClientPostProcessor(new Services(environment));
        }

        @Bean
        WebFilter nebisRequestIdFilter() {
            return (exchange, chain) -> chain.filter(exchange).contextWrite(context -> context.put(
                    Origin.Incoming.class, Origin.Incoming.of(exchange.getRequest().getHeaders()::getFirst)));
        }
    }
}
