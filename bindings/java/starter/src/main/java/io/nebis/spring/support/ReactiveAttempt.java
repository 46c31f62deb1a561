// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import reactor.core.publisher.Mono;

/** The attempt of a Mono, as the public API sees it. */
public interface ReactiveAttempt {
    /** Returns a Mono whose own transactions and plain calls are no effect. */
    <T> Mono<T> withoutEffect(Mono<T> work);
}
