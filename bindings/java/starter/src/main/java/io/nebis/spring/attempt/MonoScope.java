// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.replay.AuthorizedMonoAdvice;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.EffectScope;
import java.lang.ScopedValue.CallableOp;
import java.util.Set;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Fuseable;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/**
 * Puts a Mono's attempt on each thread that runs its operators, so that their tasks and blocking calls count for it.
 * Only the operators that are assembled in such a scope are wrapped. The rest of the application keeps its own.
 */
public final class MonoScope {
    /** Reactor flattens a long chain of these only if it knows their class. The signals of their parts have a scope. */
    private static final Set<String> FLATTENED = Set.of("MonoIgnoreThen", "MonoWhen", "MonoZip", "MonoFirstWithSignal",
            "FluxConcatArray", "FluxMerge", "FluxZip", "FluxFirstWithSignal");

    static {
        Function<? super Publisher<Object>, ? extends Publisher<Object>> lift =
                Operators.<Object, Object>liftPublisher((operator, subscriber) -> new Scoped(subscriber));
        Hooks.onEachOperator(MonoScope.class.getName(), operator -> EffectScope.carried() instanceof MonoAttempt
                && !(operator instanceof Fuseable.ScalarCallable)
                && !FLATTENED.contains(operator.getClass().getSimpleName()) ? lift.apply(operator) : operator);
        Schedulers.onScheduleHook(MonoScope.class.getName(), work -> {
            boolean isExempt = EffectScope.isExempt();
            return EffectScope.carried() instanceof MonoAttempt attempt
                    ? () -> EffectScope.runIn(attempt, isExempt, work) : work;
        });
    }

    private MonoScope() { }

    /** Calls the method and, later, subscribes to its Mono in the attempt's scope. */
    static Mono<Object> of(MonoAttempt attempt, CallableOp<Object, Throwable> method) {
        Mono<Object> work = AuthorizedMonoAdvice.asMono(() -> {
            Runnable leave = EffectScope.enter(attempt, false);
            try {
                return method.call();
            } finally {
                leave.run();
            }
        });
        return subscribing(attempt, false, work);
    }

    /** Some sources do their work while they are subscribed to, before any signal. */
    static <T> Mono<T> subscribing(MonoAttempt attempt, boolean isExempt, Mono<T> work) {
        return Mono.fromDirect(subscriber -> EffectScope.runIn(attempt, isExempt, () -> work.subscribe(subscriber)));
    }

    /** Runs code that belongs to no Mono, although a signal of one has led to it. */
    public static void outside(Runnable code) {
        if (EffectScope.carried() instanceof MonoAttempt) {
            EffectScope.runIn(null, false, code);
        } else {
            code.run();
        }
    }

    /** Some operators take the subscription for a queue, and ask whether they may read it past the subscriber. */
    private abstract static class Unfused implements Fuseable.QueueSubscription<Object> {
        @Override
        public int requestFusion(int mode) {
            return Fuseable.NONE;
        }

        @Override
        public Object poll() {
            return null;
        }

        @Override
        public int size() {
            return 0;
        }

        @Override
        public boolean isEmpty() {
            return true;
        }

        @Override
        public void clear() { }
    }

    /** The context names the attempt, because a pool may signal one request on the thread of another. */
    private static final class Scoped extends Unfused implements CoreSubscriber<Object> {
        private final CoreSubscriber<? super Object> actual;
        /** Null if the subscriber belongs to no protected Mono. */
        private final CallingAttempt attempt;
        private final boolean isExempt;
        private Subscription source;

        Scoped(CoreSubscriber<? super Object> actual) {
            this.actual = actual;
            Context context = actual.currentContext();
            attempt = context.<Object>getOrDefault(IdempotentContext.class, null) instanceof MonoAttempt own
                    ? own : null;
            isExempt = attempt != null && context.<Object>getOrDefault(EffectScope.class, null) == attempt;
        }

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            source = subscription;
            run(() -> actual.onSubscribe(this));
        }

        @Override
        public void onNext(Object value) {
            run(() -> actual.onNext(value));
        }

        @Override
        public void onError(Throwable failure) {
            run(() -> actual.onError(failure));
        }

        @Override
        public void onComplete() {
            run(actual::onComplete);
        }

        @Override
        public void request(long count) {
            run(() -> source.request(count));
        }

        @Override
        public void cancel() {
            source.cancel();
        }

        /** A Mono that is subscribed without the context, as by {@code block()}, keeps the scope of its thread. */
        private void run(Runnable signal) {
            if (attempt == null) {
                signal.run();
            } else {
                EffectScope.runIn(attempt, isExempt, signal);
            }
        }
    }
}
