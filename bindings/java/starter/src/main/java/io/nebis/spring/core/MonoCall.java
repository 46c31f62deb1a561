// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.Answer;
import io.nebis.engine.AsyncCall;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Outcome;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.attempt.Claims;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.attempt.MonoAttempt;
import io.nebis.spring.attempt.MonoScope;
import io.nebis.spring.attempt.MonoSubscription;
import io.nebis.spring.caller.ReactiveCaller;
import io.nebis.spring.reactive.ContextCallers;
import io.nebis.spring.reactive.ReactiveTransactions;
import io.nebis.spring.replay.AdviceChain;
import io.nebis.spring.replay.Answers;
import io.nebis.spring.replay.AuthorizedMonoAdvice;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/** One subscription to a protected method's Mono: claims the key, and then starts an attempt or answers. */
final class MonoCall {
    private final Claims claims;
    private final Answers answers;
    private final MonoSubscription subscription;
    private final Invocation invocation;
    private final ReactiveCaller caller;

    private MonoCall(Claims claims, MonoSubscription subscription) {
        this.claims = claims;
        this.subscription = subscription;
        answers = claims.parts().answers();
        invocation = subscription.invocation();
        caller = subscription.caller();
    }

    /** Returns the Mono for a call. {@code assembled} has the caller of the thread on which the method was called. */
    static Object of(Claims claims, Invocation assembled) {
        ReactiveCaller onThread = ReactiveCaller.current();
        if (!Schedulers.isInNonBlockingThread() && onThread == ReactiveCaller.NONE) {
            assembled.buildNow();
        }
        if (CurrentAttempt.get() instanceof Execution blocking && !claims.method().isStep()) {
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
                    .flatMap(caller -> Mono.create(sink -> new MonoCall(claims, new MonoSubscription(claims.parts(),
                            invocationFor(assembled, caller, context), caller, sink, scheduler,
                            new CompletableFuture<>())).start()))
                    .doOnError(failure -> MonoAttempt.leaving(context, failure));
        });
    }

    private static Invocation invocationFor(Invocation assembled, ReactiveCaller caller, ContextView context) {
        boolean nested = context.hasKey(IdempotentContext.class);
        if (caller == ReactiveCaller.NONE || assembled.stepCall() != null) {
            return assembled.copy(nested);
        }
        InboundRequest request = caller.request() != null ? caller.request() : assembled.request();
        return assembled.within(request,
                caller.request() != null && !nested ? request.controller(assembled.method()) : assembled.exchange(),
                nested);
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
            call = caller.call(() -> claims.claimLater(invocation));
        } catch (RuntimeException | Error e) {
            subscription.emit(Mono.error(e));
            return;
        }
        subscription.cancelled().thenRun(call::cancel);
        CompletableFuture<Void> claimed =
                call.claimed().thenCompose(unused -> claims.visitors().claimSessions(call.call(), invocation));
        if (staysOnThread) {
            claimed.join();
            claimed(call);
        } else {
            claimed.thenRunAsync(() -> claimed(call), subscription::resume);
        }
    }

    private void claimed(AsyncCall call) {
        answers.forgetEarlierTry(invocation);
        Answer answer = call.call().answer();
        if (answer == null) {
            MonoScope.outside(new MonoAttempt(claims.parts(), subscription, call)::run);
            return;
        }
        Mono<Object> delivered = Mono.defer(() -> subscription.answer(call.call(), null));
        subscription.emit(Mono.using(() -> call,
                open -> answers.lacksAdvice(answer, invocation) ? throughAdvice(delivered)
                        : answer.outcome() == Outcome.REPLAYED ? afterChecks(open.call(), delivered) : delivered,
                AsyncCall::close));
    }

    /** The advice cannot turn a refusal of Nebis into a value. */
    private Mono<Object> throughAdvice(Mono<Object> replay) {
        AtomicBoolean delivered = new AtomicBoolean();
        AtomicReference<Throwable> refusal = new AtomicReference<>();
        AdviceChain advice = answers.advice(invocation);
        return AuthorizedMonoAdvice.through(invocation.target().getMethod(),
                        () -> caller.call(() -> advice.replay(invocation.target(), Mono::empty)),
                        target -> replay.doOnSuccess(value -> delivered.set(true)).doOnError(refusal::set))
                .onErrorComplete(failure -> refusal.get() != null)
                .onErrorMap(failure -> delivered.get() ? answers.adviceFailed(failure, invocation) : failure)
                .singleOptional()
                .flatMap(value -> refusal.get() != null ? Mono.error(refusal.get()) : Mono.justOrEmpty(value));
    }

    /** The checks of a reactive method decide on subscription, so they end in a Mono. See {@link AdviceChain}. */
    private Mono<Object> afterChecks(NativeCall call, Mono<Object> replay) {
        AtomicBoolean passed = new AtomicBoolean();
        AdviceChain advice = answers.advice(invocation);
        return AuthorizedMonoAdvice.through(invocation.target().getMethod(),
                        () -> caller.call(() -> advice.check(invocation.target(), Mono::empty)),
                        target -> Mono.defer(() -> {
                            passed.set(true);
                            return AuthorizedMonoAdvice.asMono(() -> answers.preview(call, invocation));
                        }))
                .onErrorComplete(failure -> passed.get()).singleOptional()
                .flatMap(refusal -> passed.get() || refusal.orElse(null) == AdviceChain.PASSED ? replay
                        : Mono.justOrEmpty(refusal));
    }
}
