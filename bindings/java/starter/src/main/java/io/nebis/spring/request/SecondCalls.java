// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.request;

import io.nebis.engine.NativeCall;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.support.RetryRounds;
import io.nebis.spring.web.InboundRequest;
import io.nebis.spring.web.TaskHeaders;
import java.util.List;
import java.util.Map;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * Keeps one incoming request from getting the same success twice. A header key or a window stands for the client's
 * retries. If the application itself calls the method again with it, as for two equal lines of an order, a replay would
 * report work that was never done.
 */
public final class SecondCalls {
    private static final Log LOG = LogFactory.getLog(SecondCalls.class);
    private static final String TOKEN = SecondCalls.class.getName();
    private static final String REMEDY = " Put @Idempotent on the method that makes both calls, or give each call its "
            + "own key with keyExpression.";

    private record Key(String operation, List<Object> request) { }

    /**
     * A call that runs or has succeeded.
     *
     * @param token the same for all runs of one call by retry advice
     * @param returned null until a blocking call has returned
     */
    private record First(Object token, RetryRounds rounds, NativeCall returned) { }

    private final IdempotentMethod method;

    public SecondCalls(IdempotentMethod method) {
        this.method = method;
    }

    /** The first call's record may wait for the caller's transaction, so the second could never get a result. */
    public void beforeClaim(Invocation invocation) {
        First first = otherCall(invocation);
        boolean awaitsCaller = first != null && first.returned() != null && !first.returned().closed().isDone()
                && !method.returnsFuture();
        if (awaitsCaller) {
            String problem = describe() + " The first stands only if its transaction commits." + REMEDY;
            throw new IdempotentException("misconfigured", problem, 0, null, null);
        }
    }

    public void started(Invocation invocation) {
        note(invocation, null);
    }

    public void returned(Invocation invocation, NativeCall call) {
        note(invocation, call);
    }

    /** A later call may get the stored result of this one, whose caller has not seen it. */
    public void failed(Invocation invocation) {
        if (invocation.isBuilt() && notesOf(invocation) != null && otherCall(invocation) == null) {
            notesOf(invocation).remove(keyOf(invocation));
        }
    }

    /** Is called for a key that has a success, or another content. Throws if this request has already used it. */
    public void check(Invocation invocation) {
        if (otherCall(invocation) == null) {
            started(invocation);
            return;
        }
        String problem = describe() + " The first call's result stands." + REMEDY;
        LOG.error(problem);
        throw Problems.duplicate(problem);
    }

    private String describe() {
        return "One request has called operation '" + method.name() + "' twice with the same key, and the second call "
                + "was not executed.";
    }

    private void note(Invocation invocation, NativeCall returned) {
        Map<Object, Object> notes = notesOf(invocation);
        if (notes != null) {
            notes.put(keyOf(invocation), new First(tokenOf(invocation), RetryRounds.current(), returned));
        }
    }

    /** Returns null unless an earlier call has this key, and this one is no retry of it. */
    private First otherCall(Invocation invocation) {
        Map<Object, Object> notes = notesOf(invocation);
        return notes != null && notes.get(keyOf(invocation)) instanceof First first
                && first.token() != tokenOf(invocation) && !RetryRounds.current().follow(first.rounds()) ? first : null;
    }

    /** Returns null if the rule does not apply. A filter may send one request to its controller twice. */
    private Map<Object, Object> notesOf(Invocation invocation) {
        boolean isForRetries = !method.isStep() && (method.hasWindow() || invocation.built().keyIsHeader());
        if (invocation.exchange() != null || method.kind() == MethodKind.LISTENER || !isForRetries) {
            return null;
        }
        Map<Object, Object> ofMessage = Delivery.currentNotes();
        // The messages that an HTTP request passes to a method each have their own key.
        if (ofMessage != null || method.key().headers().readsMessages()) {
            return ofMessage;
        }
        boolean hasSubmittersKey = invocation.request() == InboundRequest.NONE && invocation.built().keyIsHeader();
        return (hasSubmittersKey ? TaskHeaders.ofSubmitter() : invocation.request()).notes();
    }

    private Key keyOf(Invocation invocation) {
        RequestBuilder.Built built = invocation.built();
        return new Key(method.name(), built.request().identity(!built.keyIsHeader()));
    }

    /** The copies of an invocation share its attributes. */
    private static Object tokenOf(Invocation invocation) {
        ProxyMethodInvocation target = invocation.target();
        synchronized (target) {
            if (target.getUserAttribute(TOKEN) == null) {
                target.setUserAttribute(TOKEN, new Object());
            }
            return target.getUserAttribute(TOKEN);
        }
    }
}
