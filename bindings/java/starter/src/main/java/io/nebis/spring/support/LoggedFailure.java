// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import io.nebis.engine.NativeOperation;
import io.nebis.engine.foreign.NativeException;
import java.util.List;

/** Stands for an application's exception in a log. It has the types and stack traces, but no texts. */
public final class LoggedFailure extends Exception {
    private static final long serialVersionUID = 1L;

    private LoggedFailure(Throwable original, Throwable cause) {
        super(original.getClass().getName(), cause);
        setStackTrace(original.getStackTrace());
    }

    /** Returns the failure itself if it is null, or if {@code log.exception-text} is on. */
    public static Throwable of(Throwable failure, NativeOperation operation) {
        if (failure == null || showsTexts(operation)) {
            return failure;
        }
        List<Throwable> chain = Causes.of(failure).toList();
        Throwable logged = null;
        for (int i = chain.size() - 1; i >= 0; i--) {
            logged = new LoggedFailure(chain.get(i), logged);
        }
        return logged;
    }

    private static boolean showsTexts(NativeOperation operation) {
        try {
            return "true".equals(operation.setting("log.exception-text"));
        } catch (NativeException closed) {
            return false;
        }
    }
}
