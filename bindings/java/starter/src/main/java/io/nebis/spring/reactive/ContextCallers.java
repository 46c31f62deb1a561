// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentJob;
import io.nebis.spring.caller.Login;
import io.nebis.spring.caller.ReactiveCaller;
import io.nebis.spring.caller.SecurityCaller;
import io.nebis.spring.web.InboundRequest;
import java.security.Principal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Finds the caller in a subscriber's context. WebFlux and Spring Security may be absent. */
public final class ContextCallers {
    private static final boolean HAS_SECURITY = ClassUtils.isPresent(
            "org.springframework.security.core.Authentication", ContextCallers.class.getClassLoader());

    private ContextCallers() { }

    /**
     * Returns whether a context needs no caller. Spring puts an observation into that of a {@code @Scheduled} method. A
     * protected method further out may have had its caller on a thread.
     */
    public static boolean isJob(ContextView context) {
        return context.hasKey(IdempotentJob.class) || context.hasKey("micrometer.observation")
                || context.hasKey(IdempotentContext.class);
    }

    /** Emits {@link ReactiveCaller#NONE} if the context has neither a request nor a login. */
    public static Mono<ReactiveCaller> find() {
        return Mono.deferContextual(context -> {
            Mono<Login> secured = HAS_SECURITY ? Security.login() : Mono.empty();
            if (!context.hasKey(InboundRequest.class)) {
                return secured.map(login -> new ReactiveCaller(login, null)).defaultIfEmpty(ReactiveCaller.NONE);
            }
            WebFluxRequest request = (WebFluxRequest) context.get(InboundRequest.class);
            return secured.switchIfEmpty(request.exchange().<Principal>getPrincipal().mapNotNull(ContextCallers::login))
                    .singleOptional().delayUntil(login -> request.findSender())
                    .map(login -> new ReactiveCaller(login.orElse(null), request));
        });
    }

    private static Login login(Principal user) {
        return HAS_SECURITY && user instanceof Authentication authentication ? SecurityCaller.loginOf(authentication)
                : new Login(user.getName(), user);
    }

    private static final class Security {
        static Mono<Login> login() {
            return ReactiveSecurityContextHolder.getContext()
                    .mapNotNull(context -> SecurityCaller.loginOf(context.getAuthentication()));
        }
    }
}
