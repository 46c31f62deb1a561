// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

/** The usual response wrapper: generic, immutable, and without a constructor that Jackson can use. */
public final class R<T> {
    private final int code;
    private final String message;
    private final T data;

    private R(int code, String message, T data) {
        this.code = code;
        this.message = message;
        this.data = data;
    }

    public static <T> R<T> ok(T data) {
        return new R<>(0, "ok", data);
    }

    public static <T> R<T> failed(String message) {
        return new R<>(1, message, null);
    }

    public int getCode() {
        return code;
    }

    public String getMessage() {
        return message;
    }

    public T getData() {
        return data;
    }

    public boolean isSuccess() {
        return code == 0;
    }
}
