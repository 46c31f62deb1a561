// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.request;

import io.nebis.engine.NativeRules;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.RepeatSubmitException;
import java.util.List;

/** The problems of docs/reference/problems.md that arise in Java. The engine makes their documents. */
public final class Problems {
    private Problems() { }

    public static RepeatSubmitException doneNotStored(Throwable cause) {
        return repeat("done-not-stored",
                "The request was executed, but its response cannot be replayed. It was not executed again.", cause);
    }

    /** The work has committed, but nobody has got a response, so it may also have been a refusal. */
    public static RepeatSubmitException committed(String detail) {
        Response document = NativeRules.problem("done-not-stored", detail, 0)
                .with(List.of(new Header("Idempotency-Status", "done-not-stored")));
        return new RepeatSubmitException("done-not-stored", detail, 0, document, null);
    }

    public static RepeatSubmitException duplicate(String detail) {
        return repeat("duplicate", detail, null);
    }

    public static IdempotentException mismatch(String detail) {
        return refusal("mismatch", detail, 0, null);
    }

    static IdempotentException otherAddress() {
        return refusal("other-credential", "This request was already accepted from another address, with the same "
                + "session or credential, so it was not executed.", 0, null);
    }

    static IdempotentException keyMissing() {
        return refusal("key-missing", "The request's body is too large to identify it, or a filter has consumed it. "
                + "Send an Idempotency-Key header.", 0, null);
    }

    public static IdempotentException unavailable(Throwable cause) {
        return refusal("unavailable", "The service is shutting down. Nothing was executed.", 1000, cause);
    }

    static IdempotentException storeUnavailable(Throwable cause) {
        return refusal("unavailable", "The store of the records is unavailable. Nothing was executed.", 1000, cause);
    }

    private static RepeatSubmitException repeat(String type, String detail, Throwable cause) {
        return new RepeatSubmitException(type, detail, 0, NativeRules.problem(type, detail, 0), cause);
    }

    private static IdempotentException refusal(String type, String detail, long retryAfterMillis, Throwable cause) {
        return new IdempotentException(type, detail, retryAfterMillis,
                NativeRules.problem(type, detail, retryAfterMillis), cause);
    }
}
