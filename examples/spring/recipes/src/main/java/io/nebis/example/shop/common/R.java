// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.common;

/** The response envelope. A failure has the HTTP status 200 and another code. */
public record R<T>(int code, String message, T data) {
    public static <T> R<T> ok(T data) {
        return new R<>(200, "ok", data);
    }

    public static <T> R<T> fail(int code, String message) {
        return new R<>(code, message, null);
    }
}
