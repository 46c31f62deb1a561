// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.jni.NativeOperation;
import io.nebis.jni.Request;
import io.nebis.jni.Sender;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Tells the engine who makes a call. A known caller has its own keys. Any other caller shares them, so that a retry
 * with a refreshed token does not run again, and the engine binds the stored response to its sender.
 */
public final class CallerScope {
    private static final Log LOG = LogFactory.getLog(CallerScope.class);

    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final String operationName;
    private final Callers callers;
    private final String scope;
    private final boolean scopedByHeader;
    private final boolean returnsNothing;

    /**
     * Reads the operation's scope.
     *
     * @param returnsNothing the method is a service with a business key and without a value
     */
    public CallerScope(Callers callers, NativeOperation operation, boolean returnsNothing) {
        operationName = operation.name();
        this.callers = callers;
        this.returnsNothing = returnsNothing;
        scope = operation.setting("scope");
        scopedByHeader = !operation.setting("scope-header").isEmpty();
    }

    /**
     * Sets the request's caller and sender.
     *
     * @param signedToken the key may be a token, which is signed for the stable caller
     * @return whether each caller has its own keys, but this one is an anonymous sender
     */
    public boolean apply(Request request, boolean signedToken) {
        boolean perCaller = "caller".equals(scope);
        Callers.Found found = callers.find(!perCaller);
        if (!perCaller && !"tenant".equals(scope)) {
            request.principal(found.stable().principal()).tenant(found.stable().tenant());
            return false;
        }
        InboundRequest inbound = RpcRequest.ofCaller();
        Sender sender = inbound.sender();
        boolean keepsKeys = signedToken || scopedByHeader;
        Caller used = keepsKeys ? found.stable() : found.recognized();
        request.principal(used.principal()).tenant(used.tenant());
        if (perCaller && sender == null && used.principal() == null && used.tenant() == null) {
            warnOfLostCaller();
        }
        // With a sender, the engine adds its accounts, and ignores a previous caller that is the same.
        if (sender != null || !used.equals(found.declared())) {
            request.previousCaller(found.declared().principal(), found.declared().tenant());
        }
        if (sender != null) {
            boolean hasAccountKeys = perCaller && !keepsKeys;
            request.sender(sender, found.recognized().principal(), found.recognized().tenant(),
                    (hasAccountKeys ? Sender.ACCOUNT_KEYS : 0) | (returnsNothing ? Sender.NO_RESPONSE : 0)
                            | (inbound.isServiceCall() ? Sender.SERVICE_CALL : 0));
        }
        return perCaller && !scopedByHeader && found.recognized().principal() == null && sender != null
                && !inbound.isServiceCall();
    }

    private void warnOfLostCaller() {
        if (!hasWarned.get() && RpcRequest.hasSeenCallers() && !hasWarned.getAndSet(true)) {
            LOG.warn("Operation '" + operationName + "' was called without a caller, although remote calls name "
                    + "theirs. If it does their work on another thread, one tenant can get another's result. Put the "
                    + "tenant into its key, or call it on the call's own thread. Otherwise declare Scope.PUBLIC.");
        }
    }
}
