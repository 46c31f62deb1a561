// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.lang.ScopedValue.CallableOp;

/** What a Reactor context says about a call. Either part may be null. */
public record ReactiveCaller(Login login, InboundRequest request) {
    /** The context says nothing. */
    public static final ReactiveCaller NONE = new ReactiveCaller(null, null);
    /** The context has no caller, and needs none. Like {@link #NONE}, it is compared by identity. */
    public static final ReactiveCaller JOB = new ReactiveCaller(null, null);

    private static final ScopedValue<ReactiveCaller> CURRENT = ScopedValue.newInstance();

    /** Returns {@link #NONE} outside {@link #call}. */
    public static ReactiveCaller current() {
        return CURRENT.orElse(NONE);
    }

    /** Runs an action with this caller on the current thread. */
    public <T, E extends Throwable> T call(CallableOp<T, E> action) throws E {
        boolean saToken = request != null && SaTokenLogin.bind(request.exchange());
        try {
            return CurrentRequest.bind(request).where(CURRENT, this).call(action);
        } finally {
            if (saToken) {
                SaTokenLogin.unbind();
            }
        }
    }
}
