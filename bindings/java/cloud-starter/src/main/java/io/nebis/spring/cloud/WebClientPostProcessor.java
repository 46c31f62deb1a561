// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.calls.WebClientWatcher;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.web.reactive.function.client.WebClient;

/** Adds the filter to the beans of WebClient and its builder. */
final class WebClientPostProcessor implements BeanPostProcessor {
    private final Services services;

    WebClientPostProcessor(Services services) {
        this.services = services;
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof WebClient.Builder builder) {
            protect(builder);
        } else if (bean instanceof WebClient client && "DefaultWebClient".equals(bean.getClass().getSimpleName())) {
            // Any other class, such as a mock, would be lost in the copy.
            WebClient.Builder copy = client.mutate();
            protect(copy);
            return copy.build();
        }
        return bean;
    }

    private void protect(WebClient.Builder builder) {
        builder.defaultRequest(request -> request.attribute(WebClientFilter.ORIGIN, Origin.current()));
        builder.filters(filters -> {
            filters.removeIf(WebClientWatcher.Filter.class::isInstance);
            filters.add(0, new WebClientFilter(services));
        });
    }
}
