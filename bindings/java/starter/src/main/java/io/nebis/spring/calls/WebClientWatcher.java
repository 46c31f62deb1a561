// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.Mocks;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Watches the beans of WebClient and its builder. */
public final class WebClientWatcher implements BeanPostProcessor {
    /** Sends a call, which belongs to the attempt in the Reactor context, or else to that of the subscribing thread. */
    public static Mono<ClientResponse> exchange(ClientRequest request, ExchangeFunction next) {
        return Mono.deferContextual(context -> {
            CallingAttempt own = context.<Object>getOrDefault(IdempotentContext.class, null)
                    instanceof CallingAttempt attempt ? attempt : EffectScope.current();
            boolean isExempt = own == context.<Object>getOrDefault(EffectScope.class, null)
                    || own == EffectScope.current() && EffectScope.isExempt();
            ChangingCalls.before(own, isExempt, request.method().name(), ChangingCalls.hostOf(request.url()),
                    ChangingCalls.in(request.headers()));
            return next.exchange(request);
        });
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof WebClient.Builder builder && !Mocks.isMock(bean)) {
            builder.filter(WebClientWatcher::exchange);
        } else if (bean instanceof WebClient client && "DefaultWebClient".equals(bean.getClass().getSimpleName())) {
            return client.mutate().filter(WebClientWatcher::exchange).build();
        }
        return bean;
    }
}
