// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.IdempotentCalls;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.EffectScope;
import java.net.URI;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;

/** Says which HTTP calls are effects. A call is named by its host, because its path may hold a secret or a key. */
public final class ChangingCalls {
    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");
    private static final String KEY = "Idempotency-Key";

    private ChangingCalls() { }

    public static boolean isSafe(String method) {
        return SAFE_METHODS.contains(method);
    }

    /** This thread is about to send a call. If it throws, the call must not be sent. */
    public static void before(String method, String host, Predicate<String> hasHeader) {
        before(EffectScope.current(), EffectScope.isExempt(), method, host, hasHeader);
    }

    /** The same for a request of RestClient or RestTemplate. */
    public static void before(HttpRequest request) {
        before(request.getMethod().name(), hostOf(request.getURI()), in(request.getHeaders()));
    }

    static void before(CallingAttempt attempt, boolean isExempt, String method, String host,
            Predicate<String> hasHeader) {
        boolean changes = attempt != null && !isSafe(method) && !hasHeader.test(IdempotentCalls.READ);
        if (changes && (!isExempt || hasHeader.test(KEY))) {
            attempt.beforeCall(host + " with " + method);
        }
    }

    static String hostOf(URI address) {
        return Objects.toString(address.getHost(), "another service");
    }

    static Predicate<String> in(HttpHeaders headers) {
        return name -> headers.getFirst(name) != null;
    }
}
