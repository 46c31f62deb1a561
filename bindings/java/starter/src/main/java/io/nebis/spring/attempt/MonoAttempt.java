// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.AsyncCall;
import io.nebis.engine.Ending;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.reactive.ReactiveTransactions;
import io.nebis.spring.replay.Answers;
import io.nebis.spring.replay.AuthorizedMonoAdvice;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.rules.AttemptRules;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.ReactiveAttempt;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.ReactiveEffects;
import io.nebis.spring.watch.effects.Writes;
import io.nebis.spring.web.ControllerExchange;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** A subscription that has claimed its key. It runs the method's Mono to its end, even if the subscriber cancels. */
public final class MonoAttempt implements AttemptContext, ReactiveAttempt {
    private static final Log LOG = LogFactory.getLog(MonoAttempt.class);

    private final MonoSubscription subscription;
    private final Answers answers;
    private final IdempotentMethod method;
    private final Invocation invocation;
    private final AsyncCall call;
    private final AttemptResults results;
    private final ReactiveEffects effects;
    /** Null unless the HTTP response is stored. */
    private final ControllerExchange exchange;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    /** The subscriptions to the method's own Mono that have not ended. Advice, such as a time limit, may cancel one. */
    private final AtomicInteger running = new AtomicInteger();
    /** The transaction in which the method last ran. */
    private volatile CompletableFuture<Ending> transaction = CompletableFuture.completedFuture(Ending.COMMITTED);
    private volatile boolean awaitsTransaction;
    private volatile boolean ownsTransaction;
    private volatile boolean called;
    private volatile boolean subscribed;
    private volatile boolean ended;
    private volatile int savepointRollbacks;

    public MonoAttempt(AttemptParts parts, MonoSubscription subscription, AsyncCall call) {
        this.subscription = subscription;
        this.call = call;
        answers = parts.answers();
        invocation = subscription.invocation();
        method = invocation.owner();
        call.call().attempt(); // keeps it readable after the call has closed
        effects = new ReactiveEffects(subscription.context().getOrDefault(ReactiveEffects.class, null),
                method.contract().resolver());
        results = new AttemptResults(parts, call.call(), invocation, effects);
        parts.secondCalls().started(invocation);
        exchange = method.stored().storesResponses() ? invocation.exchange() : null;
    }

    /** Notes that an error leaves a protected method, for the protected method that called it. */
    public static void leaving(ContextView context, Throwable failure) {
        if (context.<Object>getOrDefault(IdempotentContext.class, null) instanceof MonoAttempt caller) {
            caller.results.nestedCallFailed(failure);
        }
    }

    public void run() {
        invocation.request().continueUntil(closed);
        // A cancelled caller gives its transaction's connection back, so the work must stop using it.
        Mono<Object> cancelled = Mono.fromFuture(subscription.cancelled(), true)
                .then(Mono.error(() -> new OutcomeUnknownException("the caller cancelled its transaction")));
        Mono<Object> work = Mono.defer(this::proceed);
        ReactiveTransactions.isActive().flatMap(joined -> joined ? Mono.firstWithSignal(cancelled, work) : work)
                .singleOptional().subscribe(value -> MonoScope.outside(() -> end(value.orElse(null), null)),
                        failure -> MonoScope.outside(() -> end(null, failure)), null,
                        subscription.context().put(IdempotentContext.class, this));
    }

    @Override
    public NativeCall call() {
        return call.call();
    }

    @Override
    public IdempotentMethod method() {
        return method;
    }

    @Override
    public AttemptResults results() {
        return results;
    }

    @Override
    public <T> Mono<T> withoutEffect(Mono<T> work) {
        return MonoScope.subscribing(this, true, work).contextWrite(context -> context.put(EffectScope.class, this)
                .put(ReactiveEffects.class, context.getOrDefault(ReactiveEffects.class, effects).withoutEffect()));
    }

    private Mono<Object> proceed() {
        if (subscription.cancelled().isDone()) {
            call.cancel(); // the cancelling thread may not have told the engine yet
            return Mono.empty();
        }
        if (exchange != null) {
            exchange.capture(method.stored().maxCapturedBytes());
        }
        // Aspects look for their invocation on the thread.
        return AuthorizedMonoAdvice.through(invocation.target().getMethod(), () -> subscription.caller().call(() ->
                ExposeInvocationInterceptor.INSTANCE.invoke(invocation.target().invocableClone())), this::enter);
    }

    /** Calls the method itself, inside its transaction. */
    private Mono<Object> enter(ProxyMethodInvocation target) {
        Mono<Object> late = Mono.error(() -> new NotExecutedException("advice ran the method after its call ended"));
        called = true;
        if (ended) {
            return late;
        }
        boolean mayRun =
                invocation.refusal() == null && (invocation.exchange() == null || invocation.exchange().mayRun());
        Mono<Object> work = !mayRun ? Mono.empty() : MonoScope.of(this, () ->
                subscription.caller().call(() -> target.invocableClone().proceed()));
        return Mono.defer(() -> {
            running.incrementAndGet();
            subscribed = true;
            results.enteredFrom(subscription.context().getOrDefault(IdempotentContext.class, null));
            results.starting();
            return ended ? late : watchTransaction().flatMap(active -> active ? resolvingDoubts(work) : work)
                    .doOnSuccess(results::returned)
                    .doOnSuccess(value -> Optional.ofNullable(invocation.stepCall()).ifPresent(StepCall::hasWorked));
        }).onErrorMap(results::threw).doOnTerminate(running::decrementAndGet)
                .contextWrite(context -> context.put(ReactiveEffects.class, effects));
    }

    /** PostgreSQL can tell most while the transaction is open. */
    private Mono<Object> resolvingDoubts(Mono<Object> work) {
        if (method.effects() != DeclaredEffects.DATABASE) {
            return work;
        }
        return work.singleOptional().flatMap(value -> results.maySucceed(value.orElse(null)) ? Mono.justOrEmpty(value)
                : effects.resolveDoubtsLater().then(Mono.justOrEmpty(value)));
    }

    /** A caller's transaction ends only when the record is stored, so that an immediate retry finds it. */
    private Mono<Boolean> watchTransaction() {
        CompletableFuture<Ending> watched = new CompletableFuture<>();
        return ReactiveTransactions.watch(ending -> {
            boolean waits = awaitsTransaction && transaction == watched;
            watched.complete(ending);
            return waits ? Mono.fromFuture(closed, true) : Mono.empty();
        }).doOnNext(active -> transaction = active ? watched : transaction);
    }

    private void end(Object value, Throwable failure) {
        ended = true;
        effects.stop();
        savepointRollbacks = effects.savepointRollbacks();
        Mono<Object> own = failure == null ? Mono.justOrEmpty(value) : Mono.error(failure);
        ownsTransaction = transaction.isDone();
        if (!ownsTransaction && !isIndependentOfCaller(failure == null && results.maySucceed(value))) {
            // The caller may change the value before its transaction ends.
            Result success = failure == null ? results.success(value) : null;
            awaitsTransaction = true;
            Optional.ofNullable(invocation.stepCall()).ifPresent(StepCall::endsLater);
            transaction.thenRun(() -> finish(() -> endOf(value, failure, () -> success), () -> null));
            subscription.emit(own);
        } else if (failure == null && exchange != null && subscribed) {
            Function<Response, Result> rendered = results.beforeRendering(value, exchange);
            exchange.whenRendered(sent -> finishWithResponse(value, sent, rendered));
            subscription.emit(own);
        } else {
            subscription.emit(Mono.fromFuture(finish(() -> endOf(value, failure, () -> results.success(value)),
                    () -> ownOrAnswer(own, failure)), true).flatMap(result -> result));
        }
    }

    private boolean isIndependentOfCaller(boolean maySucceed) {
        boolean hasNoOpenWrite = method.contract().watchesWrites() && !effects.hasOpenWrites();
        boolean dependsOnRollback = maySucceed && effects.writes() != Writes.COMMITTED;
        if (!AttemptRules.waitsForCaller(!hasNoOpenWrite, dependsOnRollback, method.hasSteps())) {
            transaction = CompletableFuture.completedFuture(Ending.COMMITTED);
        }
        return transaction.isDone();
    }

    private Mono<Object> ownOrAnswer(Mono<Object> own, Throwable failure) {
        if (!results.isAccepted(call.call().answer(), failure)) {
            return subscription.answer(call.call(), failure);
        }
        results.delivering(failure);
        return own;
    }

    private void finishWithResponse(Object value, Response sent, Function<Response, Result> rendered) {
        finish(() -> endOf(value, null, () -> rendered.apply(sent)), () -> {
            if (sent != null && sent.body() != null) {
                results.delivering(null);
                answers.inPlaceOf(sent, call.call(), results.isAccepted(call.call().answer(), null))
                        .ifPresent(exchange::respondWith);
            }
            return null;
        });
        if (sent != null || !invocation.request().isBoundToThread()) {
            invocation.request().respondAfter(closed);
        }
    }

    /** Records the result, reads the answer, and closes the call whatever fails. */
    private <T> CompletableFuture<T> finish(Supplier<AttemptEnd> end, Supplier<T> readAnswer) {
        return CompletableFuture.completedFuture(end).thenApply(Supplier::get).thenCompose(this::decide)
                .thenCompose(call::finish)
                .thenApplyAsync(finished -> readAnswer.get(), subscription::resume).whenComplete((answer, failure) -> {
                    if (failure != null) {
                        LOG.error("Operation '" + method.name() + "': the result could not be recorded", failure);
                    }
                    call.close();
                    closed.complete(null);
                });
    }

    private CompletableFuture<Result> decide(AttemptEnd end) {
        boolean matters = method.contract().watchesWrites() && results.dependsOnWrites(end);
        return (matters ? effects.resolveDoubtsLater() : Mono.<Void>empty()).toFuture()
                .thenCompose(resolved -> !results.dependsOnTasks(end) ? CompletableFuture.<Void>completedFuture(null)
                        : results.outsideEffects().tasks().afterWait().thenRunAsync(() -> { }, subscription::resume))
                .thenApply(settled -> results.decide(end).result());
    }

    private AttemptEnd endOf(Object value, Throwable failure, Supplier<Result> success) {
        if (!called) {
            return results.notStarted(value, failure);
        }
        if (running.get() > 0) {
            return results.evident(Circumstance.CANCELLED,
                    Result.failed(Certainty.UNKNOWN, "advice has cancelled the Mono"));
        }
        boolean succeedsWithoutWrites = failure == null && effects.writes() == Writes.NONE && results.maySucceed(value);
        TransactionEnd end = AttemptRules.transactionEnd(transaction.getNow(Ending.UNDECIDED), ownsTransaction,
                succeedsWithoutWrites);
        boolean isUndone = end.keepsValue() && (!subscribed || effects.savepointRollbacks() != savepointRollbacks);
        return (failure != null ? results.ofFailure(failure) : results.ofValue(value, success.get()))
                .after(isUndone ? TransactionEnd.ROLLED_BACK : end);
    }
}
