// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

/** A failure of the native library. The message includes the remedy. */
public final class NativeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Status status;
    private final String code;

    /** Creates a failure with its stable name, which may be empty. */
    public NativeException(Status status, String code, String message) {
        super(message);
        this.status = status;
        this.code = code;
    }

    /** Returns the kind of failure. */
    public Status status() {
        return status;
    }

    /** Returns a stable name for the error, such as "token-expired"; it may be empty. */
    public String code() {
        return code;
    }
}
