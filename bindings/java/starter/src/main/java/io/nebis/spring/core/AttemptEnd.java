// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Result;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.TransactionEnd;

/**
 * What a method has returned or thrown, before it is decided what that means for the record.
 *
 * @param facts null if there is nothing to decide
 * @param encoded the value or the exception
 * @param isListed a list names the exception. The engine applies the lists itself, and words its answer by them.
 */
public record AttemptEnd(Facts facts, Result encoded, boolean isListed) {
    /** Returns an end whose result is certain. */
    public static AttemptEnd of(Result result) {
        return new AttemptEnd(null, result, false);
    }

    /** Adds how the method's transaction has ended. */
    public AttemptEnd after(TransactionEnd transaction) {
        return facts == null ? this : new AttemptEnd(facts.after(transaction), encoded, isListed);
    }
}
