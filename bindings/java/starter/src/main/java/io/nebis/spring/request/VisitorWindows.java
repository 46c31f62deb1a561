// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.request;

import io.nebis.engine.Answer;
import io.nebis.engine.AsyncCall;
import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeEngine;
import io.nebis.engine.NativeOperation;
import io.nebis.engine.Outcome;
import io.nebis.engine.Request;
import io.nebis.engine.Result;
import io.nebis.engine.foreign.NativeException;
import io.nebis.jni.Certainty;
import io.nebis.jni.Response;
import io.nebis.spring.caller.Visitor;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.OperationPolicy;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Gives the anonymous visitors of a method their own windows, unless they share an address or a session.
 *
 * <p>The address is a part of the key, so a renewed cookie meets the same record. A request that has claimed that key
 * also claims a record for each of its sessions, in a second operation, and ends them as it ends its own. Their content
 * is the address, so the same session from another address is a mismatch, and does not run.
 */
public final class VisitorWindows {
    private static final Log LOG = LogFactory.getLog(VisitorWindows.class);
    private static final String SUFFIX = ".sessions";
    private static final int MAX_NAME_LENGTH = 64;
    private static final List<String> INHERITED = List.of("record-expire-millis", "unknown-retention-millis",
            "lock-expire-millis", "budget-millis", "wait-millis", "on-store-failure");
    /** A session's record has no effect of its own: the request's record decides whether its address may run again. */
    private static final List<String> SETTINGS = List.of("own-key=session", "mode=execute", "scope=public",
            "compare=request", "enforcement=enforce", "duplicate-handler=wait", "on-finished=replay",
            "on-unknown=retry", "corrected-requests=allow");
    private static final Result USED = Result.done(new Response(200, List.of(), new byte[0]));
    private static final Result UNUSED = Result.failed(Certainty.NOT_EXECUTED, "the request had no effect");

    private final NativeOperation operation;
    private final boolean enabled;
    /** Gets the request's call and the record of its session. */
    private final BiConsumer<NativeCall, NativeCall> onClaim;
    /** It is registered for the first anonymous request with a session. */
    private final SingletonSupplier<NativeOperation> sessions;

    public VisitorWindows(IdempotentMethod method, NativeEngine engine, BiConsumer<NativeCall, NativeCall> onClaim) {
        this.onClaim = onClaim;
        operation = method.operation();
        OperationPolicy policy = method.policy();
        // This setting takes the same content from another address for a retry.
        boolean ignoresAddress = Objects.toString(policy.inGeneral("http.unbound-names"), "").toLowerCase(Locale.ROOT)
                .contains("x-forwarded-for");
        enabled = policy.hasWindow() && !ignoresAddress && "enforce".equals(operation.setting("enforcement"));
        sessions = SingletonSupplier.of(() -> register(engine, policy));
    }

    /** Takes an anonymous request whose key is its content. Returns its visitor if that has its own keys, or null. */
    Visitor identify(Request request, Invocation invocation) {
        // A service shares its keys with jobs, which have no address.
        Visitor visitor = enabled && invocation.exchange() != null ? Visitor.of(request.sender()) : null;
        if (visitor != null) {
            request.visitor(idOf(visitor));
        }
        return visitor;
    }

    /** Call it before the key is claimed. It may wait for the store. */
    public void prepare(Invocation invocation) {
        if (hasSessions(invocation)) {
            sessions.obtain();
        }
    }

    /**
     * Call it when {@code call} has claimed its key or has its answer. If the method must not run, the invocation has a
     * {@link Invocation#refusal} by the time that the future completes. It does not block.
     */
    public CompletableFuture<Void> claimSessions(NativeCall call, Invocation invocation) {
        CompletableFuture<Void> claimed = CompletableFuture.completedFuture(null);
        if (!hasSessions(invocation) || call.answer() != null) {
            return claimed;
        }
        Visitor visitor = invocation.built().visitor();
        for (String session : visitor.sessions()) {
            claimed = claimed.thenCompose(unused -> invocation.refusal() != null
                    ? CompletableFuture.completedFuture(null) : claim(session, visitor, call, invocation));
        }
        return claimed.exceptionally(failure -> {
            invocation.refuse(Problems.storeUnavailable(failure));
            return null;
        });
    }

    /** For tests. */
    public void clearRecords() {
        if (enabled) {
            sessions.obtain().clearRecords();
        }
    }

    private static String idOf(Visitor visitor) {
        return digest(visitor.address());
    }

    private static boolean hasSessions(Invocation invocation) {
        Visitor visitor = invocation.built().visitor();
        return visitor != null && !visitor.sessions().isEmpty();
    }

    private CompletableFuture<Void> claim(String session, Visitor visitor, NativeCall call, Invocation invocation) {
        AsyncCall record = sessions.obtain().beginAsync(new Request().key(digest(call.attempt().key() + session))
                .arguments(("{\"address\":\"" + idOf(visitor) + "\"}").getBytes(StandardCharsets.UTF_8)));
        return record.claimed().thenRun(() -> {
            Answer answer = record.call().answer();
            if (answer == null) {
                onClaim.accept(call, record.call());
                call.closed().thenAccept(own -> finish(record, own));
                return;
            }
            record.close();
            if (answer.outcome() == Outcome.MISMATCH) {
                invocation.refuse(Problems.otherAddress());
            } else if (answer.outcome() == Outcome.UNAVAILABLE || answer.outcome() == Outcome.REFUSED) {
                invocation.refuse(Problems.storeUnavailable(null));
            }
        });
    }

    private void finish(AsyncCall record, Answer own) {
        try {
            record.finish(own != null && "not-executed".equals(own.problem()) ? UNUSED : USED).thenRun(record::close);
        } catch (NativeException e) {
            LOG.debug("Operation '" + operation.name() + "' could not end the record of a session", e);
            record.close();
        }
    }

    private NativeOperation register(NativeEngine engine, OperationPolicy policy) {
        String name = operation.name().length() + SUFFIX.length() <= MAX_NAME_LENGTH ? operation.name()
                : digest(operation.name()).substring(0, MAX_NAME_LENGTH / 2);
        List<String> settings = new ArrayList<>(SETTINGS);
        INHERITED.stream().filter(policy::isOwn).forEach(key -> settings.add(key + "=" + policy.requested(key)));
        return engine.register(name + SUFFIX, settings);
    }

    private static String digest(String text) {
        try {
            return HexFormat.of().formatHex(
                    MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This Java runtime has no SHA-256; check its security providers", e);
        }
    }
}
