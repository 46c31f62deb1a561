// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/** Issues tokens for forms. The first request with a token runs, and later ones are duplicates. Nothing is stored. */
public interface IdempotentTokenService {
    /** Returns a random token for {@link Idempotent#keyFromHeader}. It is not signed and needs no configuration. */
    String createToken();

    /**
     * Returns a token for {@link Idempotent#keyFromToken}. It is signed with {@code token.keys}, expires, and is valid
     * only for this operation and the current caller.
     */
    String createToken(String bizType);
}
