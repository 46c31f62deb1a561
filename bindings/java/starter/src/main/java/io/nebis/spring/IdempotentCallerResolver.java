// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import org.jspecify.annotations.Nullable;

/**
 * A bean that identifies the current thread's caller. Each caller has its own keys.
 *
 * <p>Without one, the user comes from Spring Security, Sa-Token, or the servlet's principal or remote user. A user
 * object without a name is identified by a property such as "userId" or "id".
 */
@FunctionalInterface
public interface IdempotentCallerResolver {
    /** Returns the authenticated caller's stable name, or null. */
    @Nullable String principal();

    /** Returns the caller's tenant, or null. */
    default @Nullable String tenant() {
        return null;
    }
}
