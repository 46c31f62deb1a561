// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import feign.Capability;
import feign.Client;
import feign.InvocationHandlerFactory;
import feign.Request;
import feign.Response;
import io.nebis.spring.calls.ChangingCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.WeakHashMap;
import org.springframework.util.ReflectionUtils;

/** Protects Feign's calls. Spring Cloud applies this bean; pass it to {@code addCapability} of your own builder. */
public final class FeignCapability implements Capability {
    private final Services services;

    FeignCapability(Services services) {
        this.services = services;
    }

    @Override
    public Client enrich(Client client) {
        return (request, options) -> execute(client, request, options);
    }

    /**
     * Gives all retries of an invocation one origin. A circuit breaker may run the method handler on another thread,
     * where the identity of the argument array finds that origin.
     */
    @Override
    public InvocationHandlerFactory enrich(InvocationHandlerFactory factory) {
        return services.isEmpty() ? factory : (target, dispatch) -> {
            Map<Object[], Origin> origins = Collections.synchronizedMap(new WeakHashMap<>());
            Map<Method, InvocationHandlerFactory.MethodHandler> handlers = new LinkedHashMap<>(dispatch);
            handlers.replaceAll((method, handler) -> arguments -> {
                Origin origin = Objects.requireNonNullElseGet(origins.get(arguments), Origin::current);
                // A default method may make several calls, which must not share a random key.
                boolean separate = method.isDefault() && !origin.keys().isDerived();
                Runnable restore = (separate ? origin.forOtherThreads() : origin).enter();
                try {
                    return handler.invoke(arguments);
                } finally {
                    restore.run();
                }
            });
            InvocationHandler inner = factory.create(target, handlers);
            return (proxy, method, arguments) -> {
                if (ReflectionUtils.isEqualsMethod(method)) {
                    return proxy == arguments[0];
                }
                Object[] identity = arguments == null ? new Object[0] : arguments;
                origins.put(identity, Origin.current());
                return inner.invoke(proxy, method, identity);
            };
        };
    }

    private Response execute(Client client, Request request, Request.Options options) throws IOException {
        var template = request.requestTemplate();
        String name = template == null || template.feignTarget() == null ? null : template.feignTarget().name();
        Destination destination = services.find(name, request.httpMethod().name(), request.url());
        if (destination == null) {
            ChangingCalls.before(request.httpMethod().name(), "a Feign client", request.headers()::containsKey);
            return client.execute(request, options);
        }
        Map<String, Collection<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.putAll(request.headers());
        Call call = new Call(destination, Origin.current(), header -> first(headers, header));
        headers.remove(OutgoingCalls.NAME);
        headers.remove(OutgoingCalls.READ);
        headers.put(Call.REQUEST_ID, List.of(call.requestId()));
        if (call.needsKey()) {
            byte[] body = Objects.requireNonNullElse(request.body(), new byte[0]);
            headers.put(Call.KEY, List.of(call.key(first(headers, "Content-Type"), body)));
        }
        Request sent = Request.create(request.httpMethod(), request.url(), headers, request.body(), request.charset(),
                template);
        return call.isProtected() ? BlockingExchange.run(call, first -> peek(client.execute(sent, options)))
                : client.execute(sent, options);
    }

    private static BlockingExchange.Received<Response> peek(Response response) throws IOException {
        try {
            byte[] start = new byte[0];
            Response complete = response;
            if (response.body() != null && Reply.isJson(first(response.headers(), "Content-Type"))) {
                InputStream body = response.body().asInputStream();
                start = body.readNBytes(Reply.MAX_BYTES);
                if (start.length < Reply.MAX_BYTES) {
                    complete = response.toBuilder().body(start).build();
                    response.close();
                } else {
                    complete = response.toBuilder().body(new SequenceInputStream(new ByteArrayInputStream(start), body),
                            response.body().length()).build();
                }
            }
            Reply reply = Reply.of(response.status(), header -> first(response.headers(), header), start);
            return new BlockingExchange.Received<>(complete, reply, complete::close);
        } catch (IOException | RuntimeException e) {
            response.close();
            throw e;
        }
    }

    private static String first(Map<String, Collection<String>> headers, String name) {
        return headers.getOrDefault(name, List.of()).stream().findFirst().orElse(null);
    }
}
