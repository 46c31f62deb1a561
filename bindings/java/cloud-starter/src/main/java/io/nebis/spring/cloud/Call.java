// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.OutcomeUnknownException;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;

/** One call through any client: chooses its headers, and decides when to send it again. It is thread-safe. */
final class Call {
    static final String KEY = "Idempotency-Key";
    static final String REQUEST_ID = "X-Request-Id";

    private static final Logger LOG = LoggerFactory.getLogger(Call.class);
    private static final Pattern VALID_REQUEST_ID = Pattern.compile("[ -~]{1,256}");
    private static final Pattern QUOTED = Pattern.compile("^\"(.*)\"$");
    private static final long MIN_DELAY_MILLIS = 100;
    private static final long DEFAULT_DELAY_MILLIS = 1000;

    private final Destination destination;
    private final Origin origin;
    private final String name;
    private final boolean hasEffect;
    private final boolean hasOwnKey;
    /** The incoming key as the call had it at first, or null. */
    private final String relayedKey;
    private final String requestId;
    private KeySequence.Key key;
    private boolean waiting;
    private long waitingSince;
    private boolean ended;
    /** The key depends on a body with the present time. */
    private boolean isStamped;
    /** The service has answered that the call had no effect. */
    private boolean isDeclined;

    /** Throws if the enclosing method must not make this call. */
    Call(Destination destination, Origin origin, UnaryOperator<String> headers) {
        this.destination = destination;
        this.origin = origin;
        name = headers.apply(OutgoingCalls.NAME);
        hasEffect = destination.needsKey() && headers.apply(OutgoingCalls.READ) == null;
        String given = headers.apply(KEY);
        relayedKey = given != null && isRelayed(given) ? given : null;
        hasOwnKey = given != null && relayedKey == null;
        String incomingId = origin.incoming().requestId();
        requestId = Objects.requireNonNullElseGet(headers.apply(REQUEST_ID),
                () -> incomingId != null && VALID_REQUEST_ID.matcher(incomingId).matches()
                        ? incomingId : UUID.randomUUID().toString());
        if (hasEffect && origin.calling() != null) {
            origin.calling().beforeKeyedCall(describe());
        }
    }

    String requestId() {
        return requestId;
    }

    boolean needsKey() {
        return hasEffect && !hasOwnKey;
    }

    boolean isProtected() {
        return hasEffect || hasOwnKey;
    }

    boolean needsBody() {
        return needsKey() && !isNamed() && origin.keys().isDerived();
    }

    /** Returns the header's value, which is quoted because a strict server requires that. */
    synchronized String key(String contentType, byte[] body) {
        if (key == null) {
            key = isNamed() ? origin.keys().named(destination, name) : origin.keys()
                    .next(destination, needsBody() ? Digests.ofBody(contentType, body) : "", origin.ordered());
            isStamped = needsBody() && !origin.ordered() && !origin.context().isStep() && TimeStamps.areIn(body);
            if (ended) {
                key.release().run();
            }
        }
        return relayedKey != null ? inPlaceOf(relayedKey) : "\"" + key.value() + "\"";
    }

    /** Returns whether a key was only copied from the incoming request. Outside a protected method, it is kept. */
    boolean isRelayed(String value) {
        String incoming = origin.incoming().key();
        return hasEffect && origin.keys().isDerived() && incoming != null && unquoted(incoming).equals(unquoted(value));
    }

    /** Undoes what a later interceptor or filter has copied from the incoming request. */
    synchronized void replaceRelayedKey(HttpHeaders headers) {
        if (key != null) {
            new SentHeaders(headers).valuesOf(KEY).filter(this::isRelayed).findFirst()
                    .ifPresent(relayed -> headers.set(KEY, inPlaceOf(relayed)));
        }
    }

    /** Returns the delay before the next request, or null if the caller gets this response. */
    synchronized Duration delayAfter(Reply reply) {
        if (!reply.replayed() && reply.isUnknown()) {
            throw unknown("was answered with " + reply.problem() + ". Look up its record on the dashboard", null);
        }
        if (!reply.replayed() && (reply.isInProgress() || waiting && reply.isUnavailable())) {
            boolean hasSeconds = reply.retryAfter() != null && reply.retryAfter().matches("\\d{1,9}");
            return delay(hasSeconds ? Long.parseLong(reply.retryAfter()) * 1000 : DEFAULT_DELAY_MILLIS, null);
        }
        if (key != null && "mismatch".equals(reply.problem())) {
            LOG.warn("{} differs from an earlier one with its key (request id {}). Send the same body in each attempt, "
                    + "and give calls whose order changes a {} header.", destination, requestId, OutgoingCalls.NAME);
        }
        isDeclined = reply.isDeclined();
        end(reply.failed());
        return null;
    }

    /** Returns null if the caller gets the failure. After "in progress", a failure must not look like "not sent". */
    synchronized Duration delayAfter(Throwable failure) {
        return waiting ? delay(DEFAULT_DELAY_MILLIS, failure) : null;
    }

    /** Only the first call counts. */
    synchronized void end(boolean failed) {
        if (!ended && failed && key != null) {
            key.release().run();
        }
        boolean mayHaveActed = !ended && key != null && !isDeclined;
        if (mayHaveActed && origin.calling() != null && (isStamped || origin.context().isWindowed())) {
            origin.calling().calledWithNewKey(describe());
        }
        ended = true;
    }

    OutcomeUnknownException unknown(String what, Throwable cause) {
        return new OutcomeUnknownException(
                destination + " " + what + ". It may have taken effect; its request id is " + requestId + ".", cause);
    }

    /**
     * A method may pass its own key on to its one call, and release 0.4.0 sent that key. With another one, a retry that
     * crosses the upgrade would repeat the call. So the first call to a service keeps it.
     */
    private String inPlaceOf(String relayed) {
        return key.first() && origin.keys().hasKey(unquoted(relayed)) ? relayed : "\"" + key.value() + "\"";
    }

    private String describe() {
        return "the service " + destination.service() + " with " + destination.method();
    }

    private static String unquoted(String value) {
        return QUOTED.matcher(value.strip()).replaceFirst("$1");
    }

    private boolean isNamed() {
        return name != null && !name.isBlank() && origin.keys().isDerived();
    }

    private Duration delay(long millis, Throwable cause) {
        if (!waiting) {
            waiting = true;
            waitingSince = System.nanoTime();
        }
        long left = destination.maxWait().minusNanos(System.nanoTime() - waitingSince).toMillis();
        if (left <= 0) {
            throw unknown("was still in progress after " + destination.maxWait().toMillis()
                    + " ms. Retry with the same key, or raise nebis.clients.max-wait", cause);
        }
        long jitter = ThreadLocalRandom.current().nextLong(MIN_DELAY_MILLIS);
        return Duration.ofMillis(Math.min(left, Math.max(millis, MIN_DELAY_MILLIS) + jitter));
    }
}
