// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/** Throw it from an {@link Idempotent} method to refuse a request for good. Duplicates receive it too. */
public class RejectedException extends IdempotentException {
    private static final long serialVersionUID = 1L;

    private final int status;

    /** Creates a refusal with the HTTP status 422. */
    public RejectedException(String message) {
        this(422, message);
    }

    /** Creates a refusal with an HTTP status from 400 to 599. */
    public RejectedException(int status, String message) {
        super("rejected", message, 0, null, null);
        if (status < 400 || status > 599) {
            throw new IllegalArgumentException("the status of a refusal must be from 400 to 599, not " + status);
        }
        this.status = status;
    }

    /** Returns the HTTP status. */
    public int getStatus() {
        return status;
    }
}
