// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.spring.support.ReactiveAttempt;
import reactor.core.publisher.Mono;

/** The part of {@link IdempotentContext} that needs Reactor. */
public final class IdempotentMonos {
    private IdempotentMonos() { }

    /**
     * Returns a Mono whose writes and HTTP calls are no effect of the protected method that subscribes to it, as
     * {@link IdempotentContext#withoutEffect} describes.
     */
    public static <T> Mono<T> withoutEffect(Mono<T> work) {
        return Mono.deferContextual(context -> context.<Object>getOrDefault(IdempotentContext.class, null)
                instanceof ReactiveAttempt attempt ? attempt.withoutEffect(work) : work);
    }

    /** Returns a Mono whose protected calls need no caller, as {@link IdempotentJob} describes. */
    public static <T> Mono<T> asJob(Mono<T> work) {
        return work.contextWrite(context -> context.put(IdempotentJob.class, true));
    }
}
