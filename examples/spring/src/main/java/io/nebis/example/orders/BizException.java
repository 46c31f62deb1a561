// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

/** A refusal that may pass, such as an empty shelf. The transaction rolls back, so the same request can run again. */
public class BizException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public BizException(String message) {
        super(message);
    }
}
