// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/**
 * A bean that finishes or undoes the requests with steps whose clients do not retry. Name it in
 * {@link Idempotent#onAbandoned}. It runs on threads of Nebis, on one instance at a time, and may block.
 */
@FunctionalInterface
public interface AbandonedCallback {
    /**
     * Decides about a request. An exception means {@link AbandonedAction#WAIT}.
     *
     * <p>The steps that this method calls undo the request, which must list them. Once one of them has started, the
     * request never resumes. Call {@code block()} on each step that returns a Mono.
     */
    AbandonedAction decide(AbandonedRequest request) throws Exception;

    /**
     * Runs {@link #decide} and the resumed method, on this thread. Spring Security then has the caller's name, but no
     * authorities. Override it to set up your own login or tenant. A request with a tenant, or with a login that is
     * more than a name, resumes only if you do.
     *
     * <p>A resumed method has no HTTP request. Advice outside Nebis, such as {@code @PreAuthorize}, runs only for a
     * client's retry.
     */
    default void runAsCaller(AbandonedRequest request, Runnable work) {
        work.run();
    }
}
