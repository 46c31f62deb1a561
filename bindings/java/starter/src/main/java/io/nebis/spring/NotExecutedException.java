// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import org.jspecify.annotations.Nullable;

/**
 * Throw it from an {@link Idempotent} method that certainly had no effect. The key may run again, within the limits of
 * {@link IdempotentContext#markNotExecuted}.
 */
public class NotExecutedException extends IdempotentException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message for the caller. */
    public NotExecutedException(String message) {
        this(message, null);
    }

    /** Creates the exception with a message for the caller. */
    public NotExecutedException(String message, @Nullable Throwable cause) {
        super("not-executed", message, 0, null, cause);
    }
}
