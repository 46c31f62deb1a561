// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.Mocks;
import io.nebis.spring.watch.SpringFields;
import java.util.concurrent.atomic.AtomicBoolean;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Watches WebClient and its builder. */
public final class WebClientWatcher implements BeanPostProcessor {
    /** A filter that reports its calls. It comes first, because a later one may leave the subscribing thread. */
    public interface Filter extends ExchangeFilterFunction { }

    private static final Filter FILTER = WebClientWatcher::exchange;

    /** Sends a call, which belongs to the attempt in the Reactor context, or else to that of the subscribing thread. */
    public static Mono<ClientResponse> exchange(ClientRequest request, ExchangeFunction next) {
        return Mono.deferContextual(context -> {
            CallingAttempt own = context.<Object>getOrDefault(IdempotentContext.class, null)
                    instanceof CallingAttempt attempt ? attempt : EffectScope.current();
            boolean isExempt = own == context.<Object>getOrDefault(EffectScope.class, null)
                    || own == EffectScope.current() && EffectScope.isExempt();
            Runnable withdraw = ChangingCalls.before(own, isExempt, request.method().name(),
                    ChangingCalls.hostOf(request.url()), ChangingCalls.in(request.headers()));
            if (withdraw == CallingAttempt.UNCOUNTED) {
                return next.exchange(request);
            }
            AtomicBoolean isWritten = new AtomicBoolean();
            return next.exchange(ClientRequest.from(request).body((message, codecs) ->
                    request.body().insert(new WatchedBody(message, isWritten), codecs)).build()).doOnError(failure -> {
                        if (!isWritten.get() && ChangingCalls.isFailureToConnect(failure)) {
                            withdraw.run();
                        }
                    });
        });
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        watch(bean);
        return bean;
    }

    /** Changes a client or a builder in place, unless it is watched. Returns false for any other object. */
    static boolean watch(Object object) {
        if (object instanceof WebClient.Builder builder && !Mocks.isMock(object)) {
            addFilter(builder);
            return true;
        }
        if (!(object instanceof WebClient) || !"DefaultWebClient".equals(object.getClass().getSimpleName())
                || Mocks.isMock(object)) {
            return false;
        }
        if (addFilter((WebClient.Builder) SpringFields.WEB_BUILDER.get(object))) { // that one serves mutate()
            SpringFields.WEB_FILTERS.set(object, SpringFields.WEB_FILTERS.get(object)
                    instanceof ExchangeFilterFunction own ? FILTER.andThen(own) : FILTER);
        }
        return true;
    }

    private static boolean addFilter(WebClient.Builder builder) {
        AtomicBoolean isAdded = new AtomicBoolean();
        builder.filters(filters -> {
            if (filters.stream().noneMatch(Filter.class::isInstance)) {
                filters.add(0, FILTER);
                isAdded.set(true);
            }
        });
        return isAdded.get();
    }

    /** Notes when the client takes the body. Without one, that is when it prepares the request. */
    private static final class WatchedBody extends ClientHttpRequestDecorator {
        private final AtomicBoolean isWritten;

        WatchedBody(ClientHttpRequest request, AtomicBoolean isWritten) {
            super(request);
            this.isWritten = isWritten;
        }

        @Override
        public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
            if (getHeaders().getContentLength() == 0) {
                isWritten.set(true);
            }
            // Some clients send a Mono with its length, and anything else in chunks.
            return super.writeWith(body instanceof Mono<? extends DataBuffer> whole
                    ? whole.doFirst(() -> isWritten.set(true)) : Flux.from(body).doFirst(() -> isWritten.set(true)));
        }

        @Override
        public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> body) {
            return super.writeAndFlushWith(Flux.from(body).doFirst(() -> isWritten.set(true)));
        }

        @Override
        public Mono<Void> setComplete() {
            isWritten.set(true);
            return super.setComplete();
        }
    }
}
