// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.engine.NativeOperation;
import io.nebis.engine.Request;
import io.nebis.engine.Sender;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.List;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Tells the engine who makes a call. A known caller has its own keys. Any other caller shares them, so that a retry
 * with a refreshed token does not run again, and the engine binds the stored response to its sender. A call that may
 * have lost both its caller and its sender is refused.
 */
public final class CallerScope {
    /** What calls the method. */
    public enum Entry { CONTROLLER, LISTENER, SERVICE, SERVICE_WITH_MESSAGE }

    private static final Log LOG = LogFactory.getLog(CallerScope.class);

    private final String operationName;
    private final Callers callers;
    private final boolean perCaller;
    private final boolean isPublic;
    /** Empty if there is none. */
    private final String scopeHeader;
    private final boolean returnsNothing;
    /** The method works for a message, whichever thread it runs on. */
    private final boolean servesMessages;

    /**
     * Reads the operation's scope.
     *
     * @param returnsNothing the method is a service with a business key and without a value
     */
    public CallerScope(Callers callers, NativeOperation operation, Entry entry, boolean returnsNothing) {
        operationName = operation.name();
        this.callers = callers;
        this.returnsNothing = returnsNothing;
        perCaller = "caller".equals(operation.setting("scope"));
        isPublic = !perCaller && !"tenant".equals(operation.setting("scope"));
        scopeHeader = operation.setting("scope-header");
        servesMessages = entry == Entry.LISTENER || entry == Entry.SERVICE_WITH_MESSAGE && !scopeHeader.isEmpty();
        if (!isPublic && !servesMessages && entry != Entry.CONTROLLER) {
            callers.carryIntoTasks();
        }
    }

    /**
     * Sets the request's caller and sender.
     *
     * @param signedToken the key may be a token, which is signed for the stable caller
     * @return whether each caller has its own keys, but this one is an anonymous sender
     */
    public boolean apply(Request request, boolean signedToken) {
        InboundRequest inbound = RpcRequest.ofCaller();
        Set<String> objectHeaders = inbound instanceof RpcRequest remote ? remote.call().objectHeaders() : Set.of();
        objectHeaders.forEach(request::headerIsNew);
        if (isPublic) {
            Caller stable = callers.find(true).stable();
            request.principal(stable.principal()).tenant(stable.tenant());
            return false;
        }
        Submitter submitter = servesMessages ? null : Submitter.of(inbound);
        Callers.Found own = submitter == null ? callers.find(!perCaller) : submitter.findOnThread(callers, !perCaller);
        Callers.Found found = submitter == null ? own : submitter.complete(own, !perCaller);
        Sender ownSender = inbound.sender();
        boolean carriesSender = ownSender == null && submitter != null && submitter.sender() != null;
        Sender sender = carriesSender ? submitter.sender() : ownSender;
        if (sender == null && !servesMessages && callers.misses(found.recognized(), perCaller)
                && !Submitter.isJob(submitter)) {
            throw lostCaller();
        }

        boolean keepsKeys = signedToken || !scopeHeader.isEmpty();
        boolean hasAccountKeys = perCaller && !keepsKeys;
        Caller used = keepsKeys ? found.stable() : found.recognized();
        Caller usedOnThread = keepsKeys ? own.stable() : own.recognized();
        request.principal(used.principal()).tenant(used.tenant());
        if (carriesSender) {
            sender.headers().stream().filter(header -> header.name().equalsIgnoreCase(scopeHeader))
                    .forEach(header -> request.header(scopeHeader, header.value()).headerIsNew(scopeHeader));
        }
        if (carriesSender || !used.equals(usedOnThread) || !objectHeaders.isEmpty()) {
            request.earlierCaller(usedOnThread.principal(), usedOnThread.tenant());
            if (ownSender != null && hasAccountKeys) {
                sender = sender.withEarlier(without(ownSender.headers(), objectHeaders));
            }
        } else if (sender != null || !used.equals(found.declared())) {
            // With a sender, the engine adds its accounts, and ignores a previous caller that is the same.
            request.previousCaller(found.declared().principal(), found.declared().tenant());
        }
        if (sender == null) {
            return false;
        }

        Caller recognized = found.recognized();
        boolean isKnown = (perCaller ? recognized.principal() : recognized.tenant()) != null;
        boolean isServiceCall = carriesSender ? submitter.isServiceCall() : inbound.isServiceCall();
        // Even an empty response tells an unknown sender that its own work is done.
        request.sender(sender, recognized.principal(), recognized.tenant(), (hasAccountKeys ? Sender.ACCOUNT_KEYS : 0)
                | (returnsNothing && isKnown ? Sender.NO_RESPONSE : 0) | (isServiceCall ? Sender.SERVICE_CALL : 0));
        return perCaller && scopeHeader.isEmpty() && !isKnown && !isServiceCall;
    }

    private static List<Header> without(List<Header> headers, Set<String> names) {
        return headers.stream().filter(header -> !names.contains(header.name())).toList();
    }

    private IdempotentException lostCaller() {
        String problem = "operation '" + operationName + "' has the scope "
                + (perCaller ? "caller" : "tenant") + ", but the thread '" + Thread.currentThread().getName()
                + "' has neither a " + (perCaller ? "caller" : "tenant") + " nor a request. It was not executed, "
                + "because it could get another caller's result. Call it on the request's thread, or on a "
                + "ThreadPoolTaskExecutor that is a bean. If it acts for nobody, wrap the call in "
                + "IdempotentJob.run(() -> ...), or the Mono in IdempotentMonos.asJob(...), which keeps its records";
        LOG.error(problem); // nobody may ask for the result of a pool's task
        return new IdempotentException("misconfigured", problem, 0, null, null);
    }
}
