// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/** Describes the HTTP calls that an {@link Idempotent} method makes. */
public final class IdempotentCalls {
    /**
     * The request header that marks a call as a read, such as a search with POST. Any value will do. The call then does
     * not count as an effect of its method.
     */
    public static final String READ = "Nebis-Call-Read";

    private IdempotentCalls() { }
}
