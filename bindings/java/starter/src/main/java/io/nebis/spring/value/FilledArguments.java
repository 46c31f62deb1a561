// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.engine.Result;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.arguments.FilledFields;
import java.io.IOException;
import java.util.Base64;
import java.util.List;

/** Keeps what one call's method has filled into its arguments with its value, and fills it into those of a replay. */
public record FilledArguments(FilledFields fields, int maxResponseBytes) {
    /** For a call whose caller never sees the arguments again. */
    public static final FilledArguments UNSEEN = new FilledArguments(null, 0);

    private static final String HEADER = "Nebis-Filled-Arguments";

    /** Returns the result to store. It has no value if a replay could not show what the first caller saw. */
    public Result addTo(Result success, Object value) {
        if (fields == null || success.notStored()) {
            return success;
        }
        boolean redirects = value instanceof String view && view.startsWith("redirect:");
        byte[] filled;
        try {
            filled = fields.write(maxResponseBytes / 4 * 3, !redirects);
        } catch (RuntimeException changedByAnotherThread) {
            filled = null;
        }
        if (filled == null) {
            return Result.doneNotStored();
        }
        return filled.length == 0 ? success
                : success.with(List.of(new Header(HEADER, Base64.getEncoder().encodeToString(filled))));
    }

    public void restore(Response stored) throws IOException {
        String filled = fields == null ? null : stored.header(HEADER);
        if (filled != null) {
            fields.restore(Base64.getDecoder().decode(filled));
        }
    }
}
