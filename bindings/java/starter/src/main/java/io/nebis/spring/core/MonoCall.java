// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Answer;
import io.nebis.jni.AsyncCall;
import io.nebis.jni.NativeCall;
import io.nebis.jni.Outcome;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.caller.ReactiveCaller;
import io.nebis.spring.effects.Effects;
import io.nebis.spring.reactive.ContextCallers;
import io.nebis.spring.reactive.ReactiveTransactions;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** One subscription to a protected method's Mono: claims the key, and then starts an attempt or answers. */
final class MonoCall {
    private final ProtectedMethod method;
    private final Invocation invocation;
    private final ReactiveCaller caller;
    private final MonoSink<Object> subscriber;
    private final Scheduler scheduler;
    private final CompletableFuture<Void> cancelled = new CompletableFuture<>();

    private MonoCall(ProtectedMethod method, Invocation invocation, ReactiveCaller caller, MonoSink<Object> subscriber,
                     Scheduler scheduler) {
        this.method = method;
        this.invocation = invocation;
        this.caller = caller;
        this.subscriber = subscriber;
        this.scheduler = scheduler;
        subscriber.onCancel(() -> cancelled.complete(null));
    }

    /** Returns the Mono for a call. {@code assembled} has the caller of the thread on which the method was called. */
    static Object of(ProtectedMethod method, Invocation assembled) {
        ReactiveCaller onThread = ReactiveCaller.current();
        if (!Schedulers.isInNonBlockingThread() && onThread == ReactiveCaller.NONE) {
            assembled.buildNow();
        }
        if (CurrentAttempt.get() instanceof Execution blocking && !method.isStep()) {
            // Its watch does not follow a Mono to other threads.
            blocking.effects().ifPresent(Effects::beforeLosingSight);
        }
        return Mono.deferContextual(context -> {
            // Code that was allowed to block before the claim is allowed to block after it.
            Scheduler scheduler =
                    Schedulers.isInNonBlockingThread() ? Schedulers.parallel() : Schedulers.boundedElastic();
            boolean isJob = onThread == ReactiveCaller.NONE && !assembled.isBuilt() && ContextCallers.isJob(context);
            ReactiveCaller otherwise = isJob ? ReactiveCaller.JOB : onThread;
            return ContextCallers.find().map(found -> found == ReactiveCaller.NONE ? otherwise : found)
                    .flatMap(caller -> Mono.create(sink -> new MonoCall(method,
                            invocationFor(method, assembled, caller, context), caller, sink, scheduler).start()))
                    .doOnError(failure -> MonoAttempt.leaving(context, failure));
        });
    }

    ProtectedMethod method() {
        return method;
    }

    Invocation invocation() {
        return invocation;
    }

    ReactiveCaller caller() {
        return caller;
    }

    Context context() {
        return Context.of(subscriber.contextView());
    }

    CompletableFuture<Void> cancelled() {
        return cancelled;
    }

    /** Leaves the queue's thread. At shutdown a scheduler may refuse the task, and the call must still end. */
    void resume(Runnable task) {
        try {
            scheduler.schedule(task);
        } catch (RejectedExecutionException e) {
            CompletableFuture.runAsync(task);
        }
    }

    /** Returns the engine's answer as the method's result. */
    Mono<Object> answer(NativeCall call, Throwable cause) {
        return AuthorizedMonoAdvice.asMono(() -> caller.call(() -> method.answers().deliver(call, invocation, cause)));
    }

    /** Passes a result to the subscriber, unless that has cancelled. */
    void emit(Mono<Object> result) {
        result.singleOptional().subscribe(value -> subscriber.success(value.orElse(null)), failure -> {
            method.secondCalls().failed(invocation);
            if (!cancelled.isDone()) {
                method.answers().protectStatus(failure, invocation);
                subscriber.error(failure);
            }
        }, null, context());
    }

    private static Invocation invocationFor(ProtectedMethod method, Invocation assembled, ReactiveCaller caller,
                                            ContextView context) {
        boolean nested = context.hasKey(IdempotentContext.class);
        if (caller == ReactiveCaller.NONE || assembled.stepCall() != null) {
            return assembled.copy(nested);
        }
        InboundRequest request = caller.request() != null ? caller.request() : assembled.request();
        return new Invocation(method, assembled.target(), request,
                caller.request() != null && !nested ? request.controller(method.method()) : assembled.exchange(),
                nested || assembled.isNested());
    }

    private void start() {
        // Under Spring MVC, the method needs its request's thread. But its writes must not join a blocking transaction,
        // whose end the record would not follow.
        if (CurrentRequest.get().isBoundToThread() && !Schedulers.isInNonBlockingThread()
                && !ReactiveTransactions.threadHasTransaction()) {
            claim(true);
        } else {
            // Logins, key generators and the hash of a large body may all take time.
            Schedulers.boundedElastic().schedule(() -> claim(false));
        }
    }

    private void claim(boolean staysOnThread) {
        AsyncCall call;
        try {
            call = caller.call(() -> method.beginAsync(invocation));
        } catch (RuntimeException | Error e) {
            emit(Mono.error(e));
            return;
        }
        cancelled.thenRun(call::cancel);
        CompletableFuture<Void> claimed =
                call.claimed().thenCompose(unused -> method.visitors().claimSessions(call.call(), invocation));
        if (staysOnThread) {
            claimed.join();
            claimed(call);
        } else {
            claimed.thenRunAsync(() -> claimed(call), this::resume);
        }
    }

    private void claimed(AsyncCall call) {
        Answer answer = call.call().answer();
        if (answer == null) {
            MonoScope.outside(new MonoAttempt(this, call)::run);
            return;
        }
        Mono<Object> delivered = Mono.defer(() -> answer(call.call(), null));
        emit(Mono.using(() -> call, open -> method.answers().lacksAdvice(answer, invocation) ? throughAdvice(delivered)
                : answer.outcome() == Outcome.REPLAYED ? afterChecks(open.call(), delivered) : delivered,
                AsyncCall::close));
    }

    /** See {@link Answers#deliverThroughAdvice}. */
    private Mono<Object> throughAdvice(Mono<Object> replay) {
        AtomicBoolean delivered = new AtomicBoolean();
        AtomicReference<Throwable> refusal = new AtomicReference<>();
        AdviceChain advice = method.advice(invocation);
        return AuthorizedMonoAdvice.through(invocation.target().getMethod(),
                        () -> caller.call(() -> advice.replay(invocation.target(), Mono::empty)),
                        target -> replay.doOnSuccess(value -> delivered.set(true)).doOnError(refusal::set))
                .onErrorComplete(failure -> refusal.get() != null)
                .onErrorMap(failure -> delivered.get() ? method.answers().adviceFailed(failure, invocation) : failure)
                .singleOptional()
                .flatMap(value -> refusal.get() != null ? Mono.error(refusal.get()) : Mono.justOrEmpty(value));
    }

    /** The checks of a reactive method decide on subscription, so they end in a Mono. See {@link AdviceChain}. */
    private Mono<Object> afterChecks(NativeCall call, Mono<Object> replay) {
        AtomicBoolean passed = new AtomicBoolean();
        AdviceChain advice = method.advice(invocation);
        return AuthorizedMonoAdvice.through(invocation.target().getMethod(),
                        () -> caller.call(() -> advice.check(invocation.target(), Mono::empty)),
                        target -> Mono.defer(() -> {
                            passed.set(true);
                            return AuthorizedMonoAdvice.asMono(() -> method.answers().preview(call, invocation));
                        }))
                .onErrorComplete(failure -> passed.get()).singleOptional()
                .flatMap(refusal -> passed.get() || refusal.orElse(null) == AdviceChain.PASSED ? replay
                        : Mono.justOrEmpty(refusal));
    }
}
