// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.Answer;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.support.Causes;
import java.util.List;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The answer for a request with steps that its method's exception, the cause, has left open. It is never thrown: the
 * caller gets that exception, and this answer replaces the status 500, which clients do not retry. The application's
 * handler for {@link IdempotentException} may write its body.
 */
public final class UnfinishedRequest extends IdempotentException {
    /** Tells a gateway or a calling service that only a retry finishes the request. */
    public static final String HEADER = "Idempotency-Unfinished";

    private static final long serialVersionUID = 1L;
    private static final Log LOG = LogFactory.getLog(UnfinishedRequest.class);
    private static final Set<String> PROBLEMS = Set.of("unfinished", "outcome-unknown", "stopped");

    private final boolean mayStillSucceed;

    /**
     * Takes the request's answer and its problem document. {@code mayStillSucceed} says that it may take effect without
     * a retry, so no handler may tell its client that it has failed.
     */
    public UnfinishedRequest(Answer answer, Response problem, Throwable failure, boolean mayStillSucceed) {
        super(answer.problem(), answer.message(), answer.retryAfterMillis(), problem, failure);
        this.mayStillSucceed = mayStillSucceed;
    }

    /** Returns whether the refusal is sent even if the application has a handler or a status for its own exception. */
    public static boolean overridesHandlers(IdempotentException refusal) {
        return refusal instanceof UnfinishedRequest open && open.mayStillSucceed
                && !(open.getCause() instanceof IdempotentException);
    }

    /**
     * Returns the exception by which to look for a handler. Spring also tries its causes, but a handler for a step's
     * refusal must not report an open request as failed.
     */
    public static Throwable forHandlers(Throwable thrown) {
        if (!(thrown instanceof IdempotentException own)
                || !"unfinished".equals(own.getProblem()) && !"stopped".equals(own.getProblem())) {
            return thrown;
        }
        return own instanceof RepeatSubmitException
                ? new RepeatSubmitException(own.getProblem(), own.getMessage(), 0, null, null)
                : new IdempotentException(own.getProblem(), own.getMessage(), 0, null, null);
    }

    /**
     * Returns what a handler for {@link IdempotentException} gets in place of the method's exception, or null if the
     * refusal is no unfinished request. It has no cause, whose handler would report a failure.
     */
    public static IdempotentException substituteFor(IdempotentException refusal) {
        return !(refusal instanceof UnfinishedRequest) ? null : new IdempotentException(refusal.getProblem(),
                refusal.getMessage(), refusal.getRetryAfterMillis(), refusal.getHttpResponse(), null);
    }

    /** Returns whether the answer of a request with steps says that it has not ended. */
    public static boolean isOpen(Answer answer) {
        return PROBLEMS.contains(answer.problem());
    }

    /** Returns whether a refusal of {@link InboundRequest#protectStatus} decides the status for an exception. */
    public static boolean decidesStatus(IdempotentException refusal, Throwable thrown, boolean hasOwnHandler) {
        Throwable subject = refusal instanceof UnfinishedRequest ? refusal.getCause() : refusal;
        if (Causes.of(thrown).noneMatch(subject::equals)) {
            return false;
        }
        return subject instanceof IdempotentException || overridesHandlers(refusal)
                || !hasOwnHandler && Causes.of(thrown).noneMatch(UnfinishedRequest::hasOwnStatus);
    }

    /** Logs the exception behind a refusal that is sent, because no handler of the application sees it. */
    public static void logHiddenFailure(IdempotentException refusal) {
        boolean expected = refusal.getCause() instanceof IdempotentException own
                && !List.of("misconfigured", "internal", "handler-failed").contains(own.getProblem());
        if (refusal instanceof UnfinishedRequest && !expected) {
            LOG.error("An @Idempotent method with steps failed, and its request is unfinished", refusal.getCause());
        }
    }

    private static boolean hasOwnStatus(Throwable failure) {
        int status = HttpValues.statusOf(failure);
        return status != 0 && status != 500 || failure.getClass().getName().startsWith("org.springframework.security.");
    }
}
