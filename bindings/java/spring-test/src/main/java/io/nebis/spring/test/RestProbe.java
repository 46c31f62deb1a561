// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/** Makes points of the calls through the beans of RestClient, RestTemplate and their builders. */
final class RestProbe implements BeanPostProcessor {
    private final Probes probes;
    private final ClientHttpRequestInterceptor interceptor = this::send;

    RestProbe(Probes probes) {
        this.probes = probes;
    }

    /** A client may get the interceptor from its builder and again as a bean. Only the outer one reports points. */
    @Override
    @SuppressWarnings("removal") // RestTemplate, which applications still use
    public Object postProcessAfterInitialization(Object bean, String name) {
        String type = bean.getClass().getSimpleName();
        if (bean instanceof RestTemplate template) {
            template.getInterceptors().add(interceptor);
        } else if (bean instanceof RestClient.Builder builder) {
            builder.requestInterceptor(interceptor);
        } else if (bean instanceof RestClient client && "DefaultRestClient".equals(type)) {
            return client.mutate().requestInterceptor(interceptor).build();
        } else if ("RestTemplateBuilder".equals(type)) { // Boot 4 has it in another package
            Method add = ClassUtils.getMethodIfAvailable(bean.getClass(), "additionalInterceptors", Collection.class);
            return add == null ? bean : ReflectionUtils.invokeMethod(add, bean, List.of(interceptor));
        }
        return bean;
    }

    private ClientHttpResponse send(HttpRequest request, byte[] body, ClientHttpRequestExecution next)
            throws IOException {
        List<ClientHttpResponse> received = new ArrayList<>(1);
        try {
            return probes.call(request.getMethod() + " " + request.getURI().getPath(), () -> {
                received.add(next.execute(request, body));
                received.get(0).getStatusCode(); // some clients wait for the reply only now
                return received.get(0);
            }, failure -> failure);
        } catch (IOException | SimulatedDeath failure) {
            received.forEach(ClientHttpResponse::close);
            throw failure;
        }
    }
}
