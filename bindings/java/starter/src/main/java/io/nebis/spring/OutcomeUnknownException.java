// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import org.jspecify.annotations.Nullable;

/** Throw it from an {@link Idempotent} method whose effect may have happened. The record becomes UNKNOWN. */
public class OutcomeUnknownException extends IdempotentException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message for the log. */
    public OutcomeUnknownException(String message) {
        this(message, null);
    }

    /** Creates the exception with a message for the log. */
    public OutcomeUnknownException(String message, @Nullable Throwable cause) {
        super("handler-failed", message, 0, null, cause);
    }
}
