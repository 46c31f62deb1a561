// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.spring.annotation.Nullable;

/** A bean that identifies the current thread's caller. Each caller has its own keys. */
@FunctionalInterface
public interface IdempotentCallerResolver {
    /** Returns the authenticated caller's stable name, or null. */
    @Nullable String principal();

    /** Returns the caller's tenant, or null. */
    default @Nullable String tenant() {
        return null;
    }
}
