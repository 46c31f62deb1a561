// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import java.util.List;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.util.ClassUtils;
import reactor.util.context.Context;

/** Runs code as the caller of a stored request. Only that caller's name and tenant are known. */
public final class RecordedCaller {
    private static final boolean HAS_SECURITY = ClassUtils.isPresent(
            "org.springframework.security.core.context.SecurityContextHolder", RecordedCaller.class.getClassLoader());
    private static final ScopedValue<Caller> CURRENT = ScopedValue.newInstance();

    private RecordedCaller() { }

    /** Returns null outside {@link #run}. */
    static Caller current() {
        return CURRENT.isBound() ? CURRENT.get() : null;
    }

    /** Call it on a thread of Nebis, which has no login of its own. */
    public static void run(Caller caller, Runnable work) {
        ScopedValue.where(CURRENT, caller).run(HAS_SECURITY ? () -> Security.run(caller.principal(), work) : work);
    }

    /** Adds this thread's login to a Reactor context. */
    public static Context withLogin(Context context) {
        return HAS_SECURITY ? Security.withLogin(context) : context;
    }

    private static final class Security {
        static void run(String name, Runnable work) {
            SecurityContextHolder.setContext(new SecurityContextImpl(
                    name == null ? null : UsernamePasswordAuthenticationToken.authenticated(name, null, List.of())));
            try {
                work.run();
            } finally {
                SecurityContextHolder.clearContext();
            }
        }

        static Context withLogin(Context context) {
            Authentication login = SecurityContextHolder.getContext().getAuthentication();
            return login == null ? context
                    : context.putAll(ReactiveSecurityContextHolder.withAuthentication(login).readOnly());
        }
    }
}
