// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.jni.Attempt;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.support.EffectScope;
import java.util.UUID;
import java.util.concurrent.Executor;

/** The attempt that an {@link Idempotent} method is running. It may be passed to other threads. */
public interface IdempotentContext {
    /**
     * Returns the attempt of the innermost protected method on this thread. If there is none, it has an empty key and
     * the fencing token 0, and holds its lease. So it is while Nebis is disabled, but a step then still has a key.
     *
     * <p>The callbacks of the method's own commit still have its attempt.
     */
    static IdempotentContext current() {
        return CurrentAttempt.get() instanceof IdempotentContext running ? running : NoAttempt.INSTANCE;
    }

    /** Returns the {@link #requestId} of the current attempt. */
    static String getRequestId() {
        return current().requestId();
    }

    /**
     * Returns an id for tracing: the header X-Request-Id, or else one that is the same for all tries of a key. It is
     * empty without an attempt. Call it before the attempt ends.
     */
    default String requestId() {
        return "";
    }

    /**
     * Returns the 32 hex digits to send to another system as its idempotency key or reference. They stay the same until
     * the request is known to have had no effect, and a resolver gets them too. Without an attempt, each call returns
     * new ones. Call it before the attempt ends.
     *
     * @throws IdempotentException if the method commits with its record, and its key is its content or has a window;
     *     call the provider in a step
     */
    default String providerKey() {
        return UUID.randomUUID().toString().replace("-", "");
    }

    /** Returns the key, number, fencing token and transaction id. Call it before the attempt ends. */
    Attempt attempt();

    /** Returns whether the lease is certainly held. Check it before an effect that cannot be undone. */
    boolean holdsLease();

    /** Returns whether the operation has a short window, after which the same key stands for a new request. */
    default boolean isWindowed() {
        return false;
    }

    /** Returns whether the method is an {@link IdempotentStep}. Its key is then its {@link #providerKey}. */
    default boolean isStep() {
        return false;
    }

    /**
     * Says that this attempt had no effect, for a method that returns its failures. The caller gets the method's value
     * or exception, nothing is stored, and a retry runs. The key is held instead if a write has committed, or if Nebis
     * has seen an outside effect that the method does not declare.
     */
    default void markNotExecuted() { }

    /**
     * Says that an effect outside the database may follow, for a method with {@link Idempotent#marksEffectStart}. It
     * stores that in the record. It throws if it cannot, or if the attempt has already failed and freed its key. The
     * effect must then not start.
     *
     * <p>Call it before you pass work to another thread, or pass this context along. On a thread without the context,
     * it warns, and marks the methods of that thread's request that have not started their effect. If the thread has no
     * request, it marks all such methods of the process.
     */
    default void markEffectStart() { }

    /**
     * Runs work whose writes and HTTP calls are no effect of this attempt, such as a log row or a notice, so that a
     * retry may still run and repeat them. That covers only what the work itself commits, as with {@code REQUIRES_NEW}
     * or without a transaction. What it writes in a transaction that stays open still counts. So do a nested "external"
     * method, and a call with an idempotency key. A Mono uses {@code IdempotentMonos.withoutEffect}.
     *
     * <p>It also covers the tasks that the work submits. {@link WithoutEffect} does the same for each call of a method.
     */
    default void withoutEffect(Runnable work) {
        EffectScope.withoutEffect(work);
    }

    /**
     * Returns an executor whose tasks may call this request's steps. Wait for them before the request's method returns.
     * Steps that run at the same time need {@code kind = "independent"}.
     *
     * <p>Wait for all of them with {@code CompletableFuture.allOf} before you act on a failure.
     */
    default Executor stepExecutor(Executor threads) {
        return task -> threads.execute(() -> CurrentAttempt.runWith(this, task));
    }
}
