// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.jni.Sender;
import java.util.Objects;
import java.util.Optional;

/** What a Reactor context says about a call. Any part may be null. */
public record ReactiveCaller(Login login, Sender sender, ReactiveRequest request) {
    /** The context says nothing. */
    public static final ReactiveCaller NONE = new ReactiveCaller(null, null, null);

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

    /** Returns the WebFlux request of {@link #current}. */
    public static Optional<ReactiveRequest> currentRequest() {
        return Optional.ofNullable(current().request());
    }

    /** Runs an action with this caller on the current thread. */
    public <T, E extends Throwable> T call(Action<T, E> action) throws E {
        ReactiveCaller outer = CURRENT.get();
        boolean saToken = request != null && SaTokenLogin.bind(request.exchange());
        CURRENT.set(this);
        try {
            return action.run();
        } finally {
            CURRENT.set(outer);
            if (saToken) {
                SaTokenLogin.unbind();
            }
        }
    }
}
