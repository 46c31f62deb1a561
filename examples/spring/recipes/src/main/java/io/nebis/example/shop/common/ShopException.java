// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.common;

/** A failure whose message is meant for the user. */
public class ShopException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int code;

    public ShopException(int code, String message) {
        super(message);
        this.code = code;
    }

    public int code() {
        return code;
    }
}
