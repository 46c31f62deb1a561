// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.jni.Response;
import org.jspecify.annotations.Nullable;

/** Nebis has no value to return for a call. Spring MVC answers with a problem document unless a handler catches it. */
public class IdempotentException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String problem;
    private final long retryAfterMillis;
    private transient volatile @Nullable Response httpResponse;

    /** Creates an exception of the problem type "internal". */
    public IdempotentException(String message) {
        this(message, null);
    }

    /** Creates an exception of the problem type "internal". */
    public IdempotentException(String message, @Nullable Throwable cause) {
        this("internal", message, 0, null, cause);
    }

    /** Creates an exception of any problem type. The response and the cause may be null. */
    public IdempotentException(String problem, String message, long retryAfterMillis, @Nullable Response httpResponse,
                               @Nullable Throwable cause) {
        super(message, cause);
        this.problem = problem;
        this.retryAfterMillis = retryAfterMillis;
        this.httpResponse = httpResponse;
    }

    /** Returns the problem type, such as "in-progress", "mismatch", "key-missing" or "unavailable". */
    public String getProblem() {
        return problem;
    }

    /** Returns when a retry makes sense, or 0. */
    public long getRetryAfterMillis() {
        return retryAfterMillis;
    }

    /** Returns the response that the gateway would send, or null if the engine did not answer the call. */
    public @Nullable Response getHttpResponse() {
        return httpResponse;
    }

    /** Sets the response unless there is one. Nebis calls it for an exception that a protected method throws. */
    public final void initHttpResponse(Response response) {
        if (httpResponse == null) {
            httpResponse = response;
        }
    }
}
