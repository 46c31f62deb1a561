// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.WebClientRequestException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Makes points of the calls that a blocking method sends through the beans of WebClient and its builder. */
final class WebClientProbe implements BeanPostProcessor {
    private final Probes probes;

    WebClientProbe(Probes probes) {
        this.probes = probes;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof WebClient.Builder builder) {
            builder.filter(this::send);
        } else if (bean instanceof WebClient client && "DefaultWebClient".equals(bean.getClass().getSimpleName())) {
            return client.mutate().filter(this::send).build();
        }
        return bean;
    }

    /** It waits for the reply on the request's thread, because only that thread can die. */
    private Mono<ClientResponse> send(ClientRequest request, ExchangeFunction next) {
        return Mono.deferContextual(context -> !probes.isProbing() ? next.exchange(request)
                : Mono.justOrEmpty(probes.<ClientResponse, RuntimeException>call(
                        request.method() + " " + request.url().getPath(),
                        () -> next.exchange(request).flatMap(WebClientProbe::inMemory).contextWrite(context).block(),
                        failure -> new WebClientRequestException(failure, request.method(), request.url(),
                                request.headers()))));
    }

    /** A reply that the test drops must not keep its connection. */
    private static Mono<ClientResponse> inMemory(ClientResponse response) {
        return response.bodyToFlux(DataBuffer.class).<DataBuffer>map(part -> {
            byte[] bytes = new byte[part.readableByteCount()];
            DataBufferUtils.release(part.read(bytes));
            return DefaultDataBufferFactory.sharedInstance.wrap(bytes);
        }).collectList().map(parts -> response.mutate().body(consumed -> Flux.fromIterable(parts)).build());
    }
}
