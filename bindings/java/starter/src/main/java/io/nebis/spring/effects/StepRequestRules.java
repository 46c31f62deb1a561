// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Certainty;
import io.nebis.jni.Response;
import io.nebis.spring.json.Supertypes;
import io.nebis.spring.support.Causes;
import java.util.Set;

/** A request with steps: the engine decides what an exception means, by what the steps have done. */
public final class StepRequestRules extends ExternalRules {
    /** Failures that say nothing about the request, however often they repeat. */
    private static final Set<String> TEMPORARY = Set.of("java.lang.Error", "java.lang.InterruptedException",
            "java.io.IOException", "java.util.concurrent.TimeoutException",
            "java.util.concurrent.RejectedExecutionException", "java.sql.SQLException", "io.r2dbc.spi.R2dbcException",
            "org.springframework.dao.TransientDataAccessException",
            "org.springframework.dao.DataAccessResourceFailureException",
            "org.springframework.transaction.TransactionException",
            "org.springframework.web.client.HttpServerErrorException", "io.nebis.spring.IdempotentException");

    private final boolean retriesByStatus;

    /** With {@code retriesByStatus}, a response that asks its client to retry does not end the request. */
    public StepRequestRules(boolean retriesByStatus) {
        this.retriesByStatus = retriesByStatus;
    }

    @Override
    public Verdict ofValue(Object value, Response stored, Returned returned) {
        boolean asksForRetry = retriesByStatus && (stored.status() == 429 || stored.status() == 503);
        return asksForRetry ? Verdict.always(Certainty.NOT_EXECUTED) : super.ofValue(value, stored, returned);
    }

    @Override
    public Verdict ofFailure(Throwable failure, boolean nested) {
        boolean temporary = Causes.of(failure).anyMatch(cause -> Supertypes.include(cause.getClass(), TEMPORARY));
        return Verdict.always(temporary ? Certainty.UNKNOWN : Certainty.UNLISTED);
    }
}
