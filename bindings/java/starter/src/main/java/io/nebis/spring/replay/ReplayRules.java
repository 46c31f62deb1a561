// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.replay;

import io.nebis.engine.NativeOperation;
import io.nebis.engine.NativeRules;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.arguments.IgnoredFields;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.declare.OperationPolicy;
import io.nebis.spring.listener.delivery.ManualListener;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.request.Invocation.Arrival;
import io.nebis.spring.request.Problems;
import io.nebis.spring.web.InboundRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.DigestUtils;

/**
 * Decides whether the same content is a repeat or a new intention, whose stored response would be a false success.
 * What it needs for that is stored among the response's headers.
 */
public final class ReplayRules {
    private static final Log LOG = LogFactory.getLog(ReplayRules.class);
    private static final String TIME = "Nebis-Time";
    private static final String SERIES = "Nebis-Series";
    private static final String UNUSED_KEY = "Nebis-Unused-Key";
    private static final String IGNORED_FIELDS = "Nebis-Ignored-Fields";
    private static final Header UNANSWERED = new Header("Nebis-Unacknowledged", "true");
    private static final Pattern KEY_HEADER = Pattern.compile("(?i).*idempoten\\w*([-_](key|token|id))?");
    private static final long UNKNOWN_SERIES = 0;

    private final NativeOperation operation;
    private final boolean reportsLateRepeats;
    /** The method has a window whose repeats are checked. */
    private final boolean checksWindow;
    private final boolean followsSeries;
    private final String duplicateMessage;
    private final AtomicBoolean warned = new AtomicBoolean();
    private final AtomicBoolean explained = new AtomicBoolean();

    public ReplayRules(IdempotentMethod method) {
        operation = method.operation();
        OperationPolicy policy = method.policy();
        boolean hasWaitingCaller = method.kind() != MethodKind.LISTENER
                && !method.hasAnnotation("org.springframework.context.event.EventListener");
        boolean checksRepeats = hasWaitingCaller && policy.requested("on-finished") == null;
        reportsLateRepeats = checksRepeats && !policy.hasWindow();
        checksWindow = checksRepeats && policy.hasWindow();
        // Without a window, a service's arguments are its business key, and a job may repeat them in any order.
        boolean orderMatters = policy.hasWindow() || method.kind() == MethodKind.CONTROLLER;
        boolean replays =
                !"mark".equals(operation.setting("mode")) && "enforce".equals(operation.setting("enforcement"));
        followsSeries = checksRepeats && orderMatters && replays;
        duplicateMessage = policy.message("duplicate", "This request was already submitted.", "该请求已经提交过，请勿再次提交。");
    }

    /** Call it before the key is claimed. It may wait for the store. */
    public void noteArrival(Invocation invocation) {
        if (invocation.built().keyIsContent()) {
            invocation.arrived(new Arrival(System.currentTimeMillis(),
                    followsSeries && !invocation.isNested() ? seriesOf(invocation) : null,
                    invocation.exchange() == null ? null : unusedKeyOf(invocation.request())));
        } else if (followsSeries && invocation.owner().hasWindow() && !invocation.isNested()) {
            seriesOf(invocation); // a request with a key may undo an earlier one too
        }
    }

    /** Returns the response to store. */
    public Response stamp(Response response, Invocation invocation) {
        String ignored = ignoredFieldsOf(invocation).map(IgnoredFields::stamp).orElse(null);
        Response marked = invocation.isUnanswered() ? response.with(List.of(UNANSWERED)) : response;
        return stampArrival(ignored == null ? marked : marked.with(List.of(new Header(IGNORED_FIELDS, ignored))),
                invocation);
    }

    /** Throws if a replay would acknowledge a message whose listener may have caught a failure. */
    void checkAcknowledged(Response stored) {
        if (stored.header(UNANSWERED.name()) != null) {
            throw ManualListener.unanswered();
        }
    }

    /** Throws if the stored response is that of a call which differs in a field that its key leaves out. */
    void checkIgnoredFields(Response stored, Invocation invocation) {
        String ignored = stored.header(IGNORED_FIELDS);
        if (ignored != null && ignoredFieldsOf(invocation).filter(own -> !own.match(ignored)).isPresent()) {
            throw Problems.mismatch("The request was not executed, because it has the key of another one, from which "
                    + "it differs only in a @JsonIgnore field. Name that field in keyExpression. If it may differ "
                    + "between retries, make it transient.");
        }
    }

    private static Optional<IgnoredFields> ignoredFieldsOf(Invocation invocation) {
        return invocation.isBuilt() ? Optional.ofNullable(invocation.built().ignored()) : Optional.empty();
    }

    private Response stampArrival(Response response, Invocation invocation) {
        Arrival arrival = invocation.arrival();
        Header time = new Header(TIME, Long.toString(System.currentTimeMillis()));
        if (arrival == null) {
            return limitsWindow(invocation) ? response.with(List.of(time)) : response;
        }
        List<Header> stamps = new ArrayList<>();
        if (reportsLateRepeats || limitsWindow(invocation) || arrival.series() != null) {
            stamps.add(time);
        }
        if (arrival.series() != null) {
            stamps.add(new Header(SERIES, arrival.series().toString()));
        }
        if (arrival.unusedKey() != null) {
            stamps.add(new Header(UNUSED_KEY, arrival.unusedKey().value()));
        }
        return response.with(stamps);
    }

    /** Returns the refusal for a repeat that must not look like a new success, or null. */
    RepeatSubmitException refusalOf(Response stored, Invocation invocation) {
        Arrival arrival = invocation.arrival();
        Header key = arrival == null ? null : arrival.unusedKey();
        if (key != null && stored.header(UNUSED_KEY) != null && !key.value().equals(stored.header(UNUSED_KEY))) {
            return Problems.duplicate("The request was not executed, because one with the same content was. The "
                    + "service does not use the header " + key.name() + " as the key. Send Idempotency-Key, or name "
                    + "that header in keyFromHeader.");
        }
        String time = stored.header(TIME);
        if (time == null) {
            return null;
        }
        boolean late = NativeRules.isLateRepeat(System.currentTimeMillis() - Long.parseLong(time))
                && (reportsLateRepeats || limitsWindow(invocation));
        boolean undone = arrival != null && mayBeUndone(stored, arrival, arrival.time() - Long.parseLong(time));
        if (undone && arrival.series() != UNKNOWN_SERIES && !explained.getAndSet(true)) {
            LOG.warn("Operation '" + operation.name() + "' refused a repeat, because its caller had sent another "
                    + "request since, which may have undone the first. If that request's method is unrelated, as a "
                    + "view history is, set independent = true on it.");
        }
        return late || undone ? Problems.duplicate(duplicateMessage) : null;
    }

    /** A key that the client has chosen shows that a late repeat is a retry. */
    private boolean limitsWindow(Invocation invocation) {
        return checksWindow && !invocation.built().keyIsHeader();
    }

    private static boolean mayBeUndone(Response stored, Arrival arrival, long millisAfterResponse) {
        return arrival.series() != null && stored.header(SERIES) != null && NativeRules.mayBeUndone(
                Long.parseLong(stored.header(SERIES)), arrival.series(), millisAfterResponse);
    }

    private Long seriesOf(Invocation invocation) {
        try {
            return operation.noteRequest(invocation.built().request());
        } catch (NativeException e) {
            // The claim reports an outage or an invalid request.
            if (e.status() == Status.MISCONFIGURED && !warned.getAndSet(true)) {
                LOG.warn("Operation '" + operation.name() + "' cannot tell whether a caller has sent something else "
                        + "before a repeat, so it refuses repeats after one second: " + e.getMessage());
            }
            return UNKNOWN_SERIES;
        }
    }

    /** A wrong guess only refuses a request whose content is a duplicate anyway. */
    private static Header unusedKeyOf(InboundRequest request) {
        Map<String, String> found = new TreeMap<>();
        request.headers(null, (name, value) -> {
            if (KEY_HEADER.matcher(name).matches()) {
                found.put(name.toLowerCase(Locale.ROOT), value);
            }
        });
        return found.isEmpty() ? null : new Header(found.keySet().iterator().next(),
                DigestUtils.md5DigestAsHex(found.toString().getBytes(StandardCharsets.UTF_8)));
    }
}
