// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.steps.ParallelSteps;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.watch.effects.ReactiveEffects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInvocation;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/** The call of a step that returns a Mono. */
final class MonoStep {
    private MonoStep() { }

    /** {@code onThread} is the attempt on the calling thread, or null. */
    static Object of(StepMethod step, MethodInvocation target, Object onThread) {
        return Mono.deferContextual(context -> {
            Invocation invocation = step.begin(target, context.getOrDefault(IdempotentContext.class, onThread));
            StepCall call = invocation.stepCall();
            Mono<Object> result = Mono.defer(() -> {
                call.starting();
                return ((Mono<?>) MonoCall.of(step.of(call.caller().method()).claims(), invocation))
                        .cast(Object.class).contextWrite(ReactiveEffects::forStep)
                        .retryWhen(Retry.indefinitely().filter(failure -> call.beginSecondRun()));
            }).doOnSuccess(value -> call.returned()).doOnError(call::threw);
            return call.isIndependent() ? inParallel(result, call) : onEarlyCancel(result, call::interrupt);
        });
    }

    private static Mono<Object> inParallel(Mono<Object> result, StepCall call) {
        ParallelSteps parallel = call.caller().calledSteps().parallel();
        int number = parallel.enter();
        // A replay may fail during the subscription. Its thread must go on to subscribe to the other steps.
        Mono<Object> delayed = result.onErrorResume(failure -> Mono.create(sink -> parallel.hold(number, sink::success))
                .subscribeOn(Schedulers.boundedElastic()).then(Mono.error(failure)));
        return onEarlyCancel(delayed, () -> {
            if (parallel.isPending(number)) {
                call.interrupt();
            }
        }).doFinally(signal -> parallel.leave(number));
    }

    /** Operators also cancel a Mono whose result they have received. */
    private static Mono<Object> onEarlyCancel(Mono<Object> result, Runnable action) {
        AtomicBoolean delivered = new AtomicBoolean();
        return result.doOnTerminate(() -> delivered.set(true)).doOnCancel(() -> {
            if (!delivered.get()) {
                action.run();
            }
        });
    }
}
