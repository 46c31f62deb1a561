// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.NativeCall;
import io.nebis.spring.caller.ReactiveCaller;
import io.nebis.spring.replay.AuthorizedMonoAdvice;
import io.nebis.spring.request.Invocation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/**
 * The subscriber of a protected method's Mono.
 *
 * @param cancelled completes if the subscriber cancels
 */
public record MonoSubscription(AttemptParts parts, Invocation invocation, ReactiveCaller caller,
                               MonoSink<Object> subscriber, Scheduler scheduler, CompletableFuture<Void> cancelled) {
    public MonoSubscription {
        subscriber.onCancel(() -> cancelled.complete(null));
    }

    Context context() {
        return Context.of(subscriber.contextView());
    }

    /** Leaves the queue's thread. At shutdown a scheduler may refuse the task, and the call must still end. */
    public void resume(Runnable task) {
        try {
            scheduler.schedule(task);
        } catch (RejectedExecutionException e) {
            CompletableFuture.runAsync(task);
        }
    }

    /** Returns the engine's answer as the method's result. */
    public Mono<Object> answer(NativeCall call, Throwable cause) {
        return AuthorizedMonoAdvice.asMono(() -> caller.call(() -> parts.answers().deliver(call, invocation, cause)));
    }

    /** Passes a result to the subscriber, unless that has cancelled. */
    public void emit(Mono<Object> result) {
        result.singleOptional().subscribe(value -> subscriber.success(value.orElse(null)), failure -> {
            parts.secondCalls().failed(invocation);
            if (!cancelled.isDone()) {
                parts.answers().protectStatus(failure, invocation);
                subscriber.error(failure);
            }
        }, null, context());
    }
}
