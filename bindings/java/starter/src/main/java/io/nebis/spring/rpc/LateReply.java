// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rpc;

import io.nebis.spring.OutcomeUnknownException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The result of a method that has returned before it has replied.
 *
 * @param reply completes with the reply or a {@link EntryPoint.ReportedFailure}, and never fails
 */
public record LateReply(CompletableFuture<Object> reply) {
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);
    private static final Object OVERDUE = new Object();

    /** Blocks until there is a reply. Throws OutcomeUnknownException if it takes too long. */
    public Object await() {
        Object outcome = limited().join();
        if (outcome == OVERDUE) {
            throw overdue();
        }
        return outcome;
    }

    /**
     * Returns the reply as the client gets it, once it is recorded. An overdue reply still goes to the client.
     *
     * @param record takes the method's work, and returns the client's answer
     */
    public LateReply recordedBy(Function<CompletableFuture<Object>, CompletableFuture<Object>> record) {
        CompletableFuture<Object> limited = limited();
        CompletableFuture<Object> work = limited.thenCompose(outcome -> outcome == OVERDUE
                ? CompletableFuture.failedFuture(overdue()) : outcome instanceof EntryPoint.ReportedFailure failure
                ? CompletableFuture.failedFuture(failure.cause()) : CompletableFuture.completedFuture(outcome));
        return new LateReply(record.apply(work)
                .handle((value, failure) -> failure == null ? value : new EntryPoint.ReportedFailure(failure))
                .thenCompose(answer -> limited.join() == OVERDUE ? reply : CompletableFuture.completedFuture(answer)));
    }

    private CompletableFuture<Object> limited() {
        return reply.copy().completeOnTimeout(OVERDUE, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static OutcomeUnknownException overdue() {
        return new OutcomeUnknownException("the method has returned, but has not replied within "
                + MAX_WAIT.toMinutes() + " minutes");
    }
}
