// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.util.Objects;

/** What a Reactor context says about a call. Either part may be null. */
public record ReactiveCaller(Login login, InboundRequest request) {
    /** The context says nothing. */
    public static final ReactiveCaller NONE = new ReactiveCaller(null, null);
    /** The context has no caller, and needs none. Like {@link #NONE}, it is compared by identity. */
    public static final ReactiveCaller JOB = new ReactiveCaller(null, null);

    private static final ThreadLocal<ReactiveCaller> CURRENT = new ThreadLocal<>();

    /** Code that looks for the caller on its thread. */
    public interface Action<T, E extends Throwable> {
        /** Runs the code. */
        T run() throws E;
    }

    /** Returns {@link #NONE} outside {@link #call}. */
    public static ReactiveCaller current() {
        return Objects.requireNonNullElse(CURRENT.get(), NONE);
    }

    /** Runs an action with this caller on the current thread. */
    public <T, E extends Throwable> T call(Action<T, E> action) throws E {
        ReactiveCaller outer = CURRENT.get();
        boolean saToken = request != null && SaTokenLogin.bind(request.exchange());
        InboundRequest outerRequest = CurrentRequest.bind(request);
        CURRENT.set(this);
        try {
            return action.run();
        } finally {
            CURRENT.set(outer);
            CurrentRequest.bind(outerRequest);
            if (saToken) {
                SaTokenLogin.unbind();
            }
        }
    }
}
