// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/** Adds the interceptor to the beans of RestClient, RestTemplate and their builders. */
final class RestPostProcessor implements BeanPostProcessor {
    private static final Set<String> TEMPLATE_BUILDERS = Set.of(
            "org.springframework.boot.web.client.RestTemplateBuilder",
            "org.springframework.boot.restclient.RestTemplateBuilder");

    private final Services services;

    RestPostProcessor(Services services) {
        this.services = services;
    }

    @Override
    @SuppressWarnings("removal") // RestTemplate, which applications still use
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof RestTemplate template) {
            List<ClientHttpRequestInterceptor> interceptors = new ArrayList<>(template.getInterceptors());
            putFirst(interceptors);
            template.setInterceptors(interceptors);
        } else if (bean instanceof RestClient.Builder builder) {
            builder.requestInterceptors(this::putFirst);
        } else if (bean instanceof RestClient client && "DefaultRestClient".equals(bean.getClass().getSimpleName())) {
            // Any other class, such as a mock, would be lost in the copy.
            return client.mutate().requestInterceptors(this::putFirst).build();
        } else if (TEMPLATE_BUILDERS.contains(bean.getClass().getName())) {
            Method add = ClassUtils.getMethod(bean.getClass(), "additionalInterceptors", Collection.class);
            return ReflectionUtils.invokeMethod(add, bean, List.of(new RestInterceptor(services)));
        }
        return bean;
    }

    private void putFirst(List<ClientHttpRequestInterceptor> interceptors) {
        interceptors.removeIf(RestInterceptor.class::isInstance);
        interceptors.add(0, new RestInterceptor(services));
    }
}
