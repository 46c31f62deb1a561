// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.IdempotentCalls;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.Causes;
import io.nebis.spring.support.EffectScope;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import javax.net.ssl.SSLHandshakeException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;

/** Says which HTTP calls are effects. A call is named by its host, because its path may hold a secret or a key. */
public final class ChangingCalls {
    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");
    private static final String KEY = "Idempotency-Key";
    private static final ScopedValue<Boolean> IS_REPORTED = ScopedValue.newInstance();

    private ChangingCalls() { }

    public static boolean isSafe(String method) {
        return SAFE_METHODS.contains(method);
    }

    /** This thread is about to send a call. If it throws, the call must not be sent. */
    public static void before(String method, String host, Predicate<String> hasHeader) {
        before(EffectScope.current(), EffectScope.isExempt(), method, host, hasHeader);
    }

    /** Sends a call that the cloud starter reports itself. It includes the logins of later interceptors. */
    public static <T> T sendReported(CallableOp<T, IOException> call) throws IOException {
        return ScopedValue.where(IS_REPORTED, true).call(call);
    }

    /** Reports a request of RestClient or RestTemplate. Run the result if it was not sent. */
    static Runnable before(HttpRequest request) {
        return before(IS_REPORTED.isBound() ? null : EffectScope.current(), EffectScope.isExempt(),
                request.getMethod().name(), hostOf(request.getURI()), in(request.getHeaders()));
    }

    static Runnable before(CallingAttempt attempt, boolean isExempt, String method, String host,
            Predicate<String> hasHeader) {
        boolean changes = attempt != null && !isSafe(method) && !hasHeader.test(IdempotentCalls.READ);
        return changes && (!isExempt || hasHeader.test(KEY))
                ? attempt.beforeEffect("the call to " + host + " with " + method) : CallingAttempt.UNCOUNTED;
    }

    /**
     * Returns whether the client could not connect. That alone does not show that nothing was sent, because it may have
     * followed a redirect or tried again. So it must not have begun to write the body either.
     */
    static boolean isFailureToConnect(Throwable failure) {
        return Causes.of(failure).anyMatch(cause -> cause instanceof ConnectException
                || cause instanceof UnknownHostException || cause instanceof UnresolvedAddressException
                || cause instanceof NoRouteToHostException || cause instanceof SSLHandshakeException
                || cause instanceof SocketTimeoutException
                        && String.valueOf(cause.getMessage()).matches("(?is).*connect timed out.*"));
    }

    static String hostOf(URI address) {
        return Objects.toString(address.getHost(), "another service");
    }

    static Predicate<String> in(HttpHeaders headers) {
        return name -> headers.getFirst(name) != null;
    }
}
