// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.jni.Response;
import org.jspecify.annotations.Nullable;

/**
 * A duplicate that cannot be replayed: "in-progress", "outcome-unknown", "duplicate" or "done-not-stored". If a method
 * throws it itself, the key may run again.
 */
public class RepeatSubmitException extends IdempotentException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception of the problem type "not-accepted". */
    public RepeatSubmitException(String message) {
        this("not-accepted", message, 0, null, null);
    }

    /** Creates an exception of any problem type. The response and the cause may be null. */
    public RepeatSubmitException(String problem, String message, long retryAfterMillis, @Nullable Response httpResponse,
                                 @Nullable Throwable cause) {
        super(problem, message, retryAfterMillis, httpResponse, cause);
    }
}
