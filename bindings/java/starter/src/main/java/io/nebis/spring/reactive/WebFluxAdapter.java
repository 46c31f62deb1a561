// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.spring.Idempotent;
import io.nebis.spring.caller.ReactiveCaller;
import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.web.BodyUse;
import io.nebis.spring.web.Handlers;
import io.nebis.spring.web.HttpValues;
import io.nebis.spring.web.OpenRequest;
import io.nebis.spring.web.ProtectedHandler;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatusCode;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.reactive.DispatchExceptionHandler;
import org.springframework.web.reactive.HandlerAdapter;
import org.springframework.web.reactive.HandlerResult;
import org.springframework.web.reactive.HandlerResultHandler;
import org.springframework.web.reactive.result.method.annotation.RequestMappingHandlerAdapter;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;

/**
 * Calls controller methods through Spring's own adapter. A protected one gets a request that can be hashed and a
 * response that can be stored. If it has a plain value, it blocks, and so runs on a worker thread.
 */
public final class WebFluxAdapter implements HandlerAdapter, Ordered {
    private final Function<HandlerMethod, ProtectedHandler> methods;
    private final RefusalErrors refusals;
    private final SingletonSupplier<List<HandlerAdapter>> adapters;
    private final SingletonSupplier<List<HandlerResultHandler>> renderers;
    private final SingletonSupplier<RequestMappingHandlerAdapter> onWorkers;

    /** {@code methods} returns null if Nebis is disabled. */
    public WebFluxAdapter(ApplicationContext context, Executor workers,
                          Function<HandlerMethod, ProtectedHandler> methods) {
        this.methods = methods;
        refusals = new RefusalErrors(context);
        adapters = SingletonSupplier.of(() -> context.getBeanProvider(HandlerAdapter.class).orderedStream()
                .filter(adapter -> !(adapter instanceof WebFluxAdapter)).toList());
        renderers = SingletonSupplier.of(() ->
                context.getBeanProvider(HandlerResultHandler.class).orderedStream().toList());
        onWorkers = SingletonSupplier.of(() -> copyAdapter(context, workers));
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supports(Object handler) {
        return handler instanceof HandlerMethod;
    }

    @Override
    public Mono<HandlerResult> handle(ServerWebExchange exchange, Object handler) {
        HandlerMethod method = (HandlerMethod) handler;
        WebFluxRequest request = exchange.getAttribute(WebFluxRequest.ATTRIBUTE);
        if (request == null) {
            return adapterFor(method).handle(exchange, method);
        }
        request.update(exchange);
        ProtectedHandler protection = AopUtils.isAopProxy(method.getBean())
                && method.hasMethodAnnotation(Idempotent.class)
                ? methods.apply(method) : null;
        if (protection == null) {
            return adapterFor(method).handle(exchange, method).map(result -> guard(result, request, method));
        }
        Function<ReceivedBody, Mono<Void>> call = body -> callProtected(request, method, protection, body);
        return (protection.bodyUse() == BodyUse.NONE ? call.apply(ReceivedBody.unread(exchange))
                : ReceivedBody.read(exchange, takesBody(method), onWorkers.obtain().getMessageReaders(), call))
                .then(Mono.empty());
    }

    private Mono<Void> callProtected(WebFluxRequest request, HandlerMethod method, ProtectedHandler protection,
                                     ReceivedBody body) {
        WebFluxExchange response = new WebFluxExchange(method.getMethod(), body);
        ServerWebExchange exchange = body.exchange().mutate().response(response).build();
        request.update(exchange);
        request.protect(response);
        CompletableFuture<Void> ended = new CompletableFuture<>();
        boolean reactive =
                method.getMethod().getReturnType() == Mono.class || SuspendFunctions.isSuspend(method.getMethod());
        Mono<HandlerResult> called = reactive
                ? adapterFor(method).handle(exchange, method) : ContextCallers.find().flatMap(caller -> {
                    request.continueUntil(ended); // cancelling would interrupt the worker
                    return onWorkers.obtain().handle(exchange,
                            Handlers.around(method, withCaller(method, caller, request, response)));
                });
        if (body.content() != null && Handlers.validates(method)) {
            called = called.materialize().flatMap(first -> isRefusedBeforeCall(first, response)
                    ? replayUnvalidated(request, method, protection, response).switchIfEmpty(resultOf(first))
                    : resultOf(first));
        }
        return called.map(result -> guard(result, request, method))
                .flatMap(result -> render(exchange, result).onErrorResume(failure -> !response.isReplaced(),
                        failure -> response.abandonLater()
                                .then(Mono.defer(() -> result.getExceptionHandler().handleError(exchange, failure)))
                                .flatMap(handled -> render(exchange, handled))))
                .onErrorResume(failure ->
                        response.isReplaced() ? Mono.empty() : response.abandonLater().then(Mono.error(failure)))
                .then(response.complete())
                .doOnCancel(() -> response.abandonLater().subscribe())
                .doFinally(signal -> ended.complete(null));
    }

    /** The application's exception handlers run inside Spring's adapter, so their result may stand for the refusal. */
    private static boolean isRefusedBeforeCall(Signal<HandlerResult> signal, WebFluxExchange response) {
        return !response.wasCalled() && (Handlers.isValidationFailure(signal.getThrowable())
                || signal.hasValue() && !response.calls(signal.get().getReturnTypeSource().getMethod()));
    }

    private static Mono<HandlerResult> resultOf(Signal<HandlerResult> signal) {
        return Mono.just(signal).dematerialize();
    }

    /** Is empty unless the request has a record; see {@link Handlers}. */
    private Mono<HandlerResult> replayUnvalidated(WebFluxRequest request, HandlerMethod method,
                                                  ProtectedHandler protection, WebFluxExchange response) {
        HttpStatusCode refusalStatus = response.getStatusCode();
        response.allowOnlyReplay();
        MethodInterceptor onlyRepeats = call -> {
            if (!protection.isRepeat(call, response)) {
                return null;
            }
            response.called();
            response.setStatusCode(null);
            return call.proceed();
        };
        return ContextCallers.find().flatMap(caller -> onWorkers.obtain().handle(request.exchange(),
                        Handlers.unvalidated(method, withCaller(method, caller, request, response), onlyRepeats)))
                .flatMap(result -> SuspendFunctions.isSuspend(method.getMethod()) ? awaited(result) : Mono.just(result))
                .onErrorComplete(failure -> !response.wasCalled()).filter(result -> response.wasCalled())
                .switchIfEmpty(Mono.fromRunnable(() -> response.setStatusCode(refusalStatus)));
    }

    /** Spring calls a suspend function only when it subscribes to the result. */
    private static Mono<HandlerResult> awaited(HandlerResult result) {
        if (!(result.getReturnValue() instanceof Mono<?> value)) {
            return Mono.just(result);
        }
        return value.materialize().map(signal -> new HandlerResult(result.getHandler(),
                Mono.just(signal).dematerialize(), result.getReturnTypeSource(), result.getBindingContext())
                .setExceptionHandler(result.getExceptionHandler()));
    }

    private HandlerResult guard(HandlerResult result, WebFluxRequest request, HandlerMethod method) {
        DispatchExceptionHandler application = result.getExceptionHandler();
        return judged(result, request).setExceptionHandler((exchange, failure) -> {
            RefusalErrors.Interception found = refusals.intercept(request, method.getBeanType(), failure);
            if (found.problem() != null) {
                return Messages.send(exchange, found.problem()).then(Mono.empty());
            }
            return application == null ? Mono.error(found.failure())
                    : application.handleError(exchange, found.failure()).map(handled -> judged(handled, request));
        });
    }

    /** Shows the value of a controller or a handler to the request, if that is open by then. */
    private static HandlerResult judged(HandlerResult result, WebFluxRequest request) {
        Consumer<Object> judge =
                value -> Optional.ofNullable(OpenRequest.of(request)).ifPresent(open -> open.judge(value));
        if (!(result.getReturnValue() instanceof Mono<?> later)) {
            judge.accept(result.getReturnValue());
            return result;
        }
        return new HandlerResult(result.getHandler(), later.doOnNext(judge), result.getReturnTypeSource(),
                result.getBindingContext());
    }

    /** A method with a plain value cannot see the Reactor context, so this advice puts the caller on its thread. */
    private MethodInterceptor withCaller(HandlerMethod method, ReactiveCaller caller, WebFluxRequest request,
                                         WebFluxExchange response) {
        return call -> {
            try {
                return caller.call(call::proceed);
            } catch (Throwable failure) {
                response.abandon();
                RefusalErrors.Interception found = refusals.intercept(request, method.getBeanType(), failure);
                Optional.ofNullable(found.problem()).ifPresent(response::respondWith);
                throw found.failure();
            }
        };
    }

    private Mono<Void> render(ServerWebExchange exchange, HandlerResult result) {
        return Mono.defer(() -> renderers.obtain().stream().filter(renderer -> renderer.supports(result)).findFirst()
                .orElseThrow(() -> new IllegalStateException("No HandlerResultHandler for " + result.getReturnType()))
                .handleResult(exchange, result));
    }

    private HandlerAdapter adapterFor(HandlerMethod method) {
        return adapters.obtain().stream().filter(adapter -> adapter.supports(method)).findFirst().orElseThrow();
    }

    private static boolean takesBody(HandlerMethod method) {
        return Arrays.stream(method.getMethodParameters()).anyMatch(one ->
                one.hasParameterAnnotation(RequestBody.class) || HttpValues.isEntity(one.getParameterType()));
    }

    private static RequestMappingHandlerAdapter copyAdapter(ApplicationContext context, Executor workers) {
        RequestMappingHandlerAdapter original =
                context.getBeanProvider(RequestMappingHandlerAdapter.class).orderedStream().findFirst().orElseThrow();
        RequestMappingHandlerAdapter copy = new RequestMappingHandlerAdapter();
        ReflectionUtils.shallowCopyFieldState(original, copy);
        copy.setBlockingExecutor(workers);
        copy.setBlockingMethodPredicate(method -> true);
        try {
            copy.afterPropertiesSet();
        } catch (Exception e) {
            throw new IllegalStateException("Cannot copy the RequestMappingHandlerAdapter of WebFlux", e);
        }
        return copy;
    }
}
