// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.spring.IdempotentCallerResolver;
import org.springframework.security.authentication.AuthenticationTrustResolver;
import org.springframework.security.authentication.AuthenticationTrustResolverImpl;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.util.StringUtils;

/** The caller is the name of Spring Security's current authentication. An anonymous user is no caller. */
final class SecurityCaller implements IdempotentCallerResolver {
    private final AuthenticationTrustResolver trust = new AuthenticationTrustResolverImpl();
    private final SecurityContextHolderStrategy strategy;

    /** {@code strategy} is the application's own, or null. */
    SecurityCaller(SecurityContextHolderStrategy strategy) {
        this.strategy = strategy;
    }

    @Override
    public String principal() {
        Authentication authentication =
                (strategy == null ? SecurityContextHolder.getContext() : strategy.getContext()).getAuthentication();
        if (authentication == null || !authentication.isAuthenticated() || trust.isAnonymous(authentication)) {
            return null;
        }
        String name = authentication.getName();
        Object user = authentication.getPrincipal();
        // Such a name changes with every request or is shared by all users. Retries would run again, or get another
        // user's response.
        if (!StringUtils.hasText(name) || user != null && name.startsWith(user.getClass().getName() + "@")) {
            throw new IllegalStateException("The authenticated user has no stable name. Let the principal implement "
                    + "java.security.Principal or UserDetails, or define an IdempotentCallerResolver bean.");
        }
        return name;
    }
}
