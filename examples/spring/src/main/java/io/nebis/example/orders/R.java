// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

/** The envelope of every response. The code 0 means success. */
public record R<T>(int code, String message, T data) {
    public static <T> R<T> ok(T data) {
        return new R<>(0, "ok", data);
    }

    public static <T> R<T> failed(String message) {
        return new R<>(1, message, null);
    }
}
