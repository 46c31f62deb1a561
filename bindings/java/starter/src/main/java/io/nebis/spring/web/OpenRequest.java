// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Causes;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * A protected call that has not ended: it is unfinished, stopped, held or in progress, or its store is down. A client
 * that is told "refused" takes a new key, and so repeats the effect. So each entry point asks here whether the
 * application's answer may be sent, and otherwise sends Nebis's own.
 */
public final class OpenRequest {
    /** Tells a gateway or a calling service that only a retry finishes the request. */
    public static final String HEADER = "Idempotency-Unfinished";

    private static final Log LOG = LogFactory.getLog(OpenRequest.class);
    private static final Set<String> AFTER_ATTEMPT = Set.of("unfinished", "outcome-unknown", "stopped");
    private static final Set<String> WITHOUT_ATTEMPT = Set.of("in-progress", "fenced-off", "unavailable", "overloaded");
    /** Clients keep their keys after these. */
    private static final Set<Integer> RETRIED = Set.of(401, 408, 429);

    private final IdempotentException answer;
    /** The method's own exception, or null. */
    private final Throwable failure;
    private final Predicate<Object> isFailureValue;
    private volatile boolean hasFailureValue;
    private volatile boolean keepsBody;
    private volatile boolean hasTakenOver;
    private volatile boolean hasLogged;

    /** The calls of one request that are open, by their method and key. */
    private record Calls(Map<Object, OpenRequest> open) { }

    /** {@code answer} has no cause, because a handler for that would report a failure. */
    public OpenRequest(IdempotentException answer, Throwable failure, Predicate<Object> isFailureValue) {
        this.answer = answer;
        this.failure = failure;
        this.isFailureValue = isFailureValue;
    }

    /** Returns whether an attempt with this problem has left its request open. */
    public static boolean isLeftOpen(String problem) {
        return AFTER_ATTEMPT.contains(problem);
    }

    /** Returns whether a call with this problem does not know that its request has ended. */
    public static boolean mayBeOpen(String problem) {
        return isLeftOpen(problem) || WITHOUT_ATTEMPT.contains(problem);
    }

    /** Returns null unless one of the request's calls is open. */
    public static OpenRequest of(InboundRequest request) {
        return in(request.notes());
    }

    static OpenRequest in(Map<Object, Object> notes) {
        return notes != null && notes.get(Calls.class) instanceof Calls calls
                ? calls.open().values().stream().findFirst().orElse(null) : null;
    }

    /** The application has tried this call again within its request. */
    public static void forget(InboundRequest request, Object call) {
        ((Calls) request.notes().get(Calls.class)).open().remove(call);
    }

    /** {@code call} tells the calls of one request apart. */
    public void noteIn(InboundRequest request, Object call) {
        Map<Object, Object> notes = request.notes();
        if (notes != null) {
            ((Calls) notes.computeIfAbsent(Calls.class, _ -> new Calls(new ConcurrentHashMap<>()))).open()
                    .put(call, this);
        }
    }

    public IdempotentException answer() {
        return answer;
    }

    public Response problem() {
        return answer.getHttpResponse();
    }

    /** Is shown each value that the application answers with. */
    public void judge(Object value) {
        hasFailureValue = isFailureValue.test(value);
    }

    /** Returns whether an answer with this status, or with the value that was judged, must not be sent. */
    public boolean withholds(int status) {
        return !keepsBody && saysRefused(status);
    }

    /** From now on, the application's handler for {@link IdempotentException} writes the body. */
    public void keepBody() {
        keepsBody = true;
        hasFailureValue = false;
    }

    /** Returns what that handler gets in place of the method's exception. Its status then does not count. */
    public IdempotentException takeOver() {
        logReplaced(null);
        keepBody();
        hasTakenOver = true;
        return answer;
    }

    /** Returns the status to send in place of the application's. */
    public int statusFor(int status) {
        return hasTakenOver || saysRefused(status) ? problem().status() : status;
    }

    /** Returns whether the exception is, or wraps, the one that has left the protected method. */
    public boolean isCauseOf(Throwable thrown) {
        return Causes.of(thrown).anyMatch(cause -> cause == failure || cause == answer);
    }

    /** Nebis's answer takes the place of the application's, whose handlers may not have seen {@code thrown}. */
    public void logReplaced(Throwable thrown) {
        Throwable hidden = thrown != null && !isCauseOf(thrown) ? thrown : failure;
        boolean isExpected = hidden instanceof IdempotentException own && mayBeOpen(own.getProblem());
        if (hidden != null && !isExpected && !hasLogged) {
            hasLogged = true;
            LOG.error("An @Idempotent method has left its request open, so the client gets '" + answer.getProblem()
                    + "'. If this exception proves that nothing has happened, list it in finalExceptions.", hidden);
        }
    }

    private boolean saysRefused(int status) {
        return !RETRIED.contains(status) && (hasFailureValue || status == 500 || status / 100 == 4);
    }
}
