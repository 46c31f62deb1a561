// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.jni.Certainty;

/**
 * A bean that decides what an exception means for the record, before the exception lists do. The only or primary bean
 * of this type serves every operation that names none.
 */
@FunctionalInterface
public interface IdempotentExceptionClassifier {
    /** Returns true if there was no effect and the key may run again. False makes the exception a final refusal. */
    boolean isRetryable(Throwable throwable);

    /** Override this to answer UNKNOWN, or UNLISTED to leave the decision to the lists. */
    default Certainty classify(Throwable throwable) {
        return isRetryable(throwable) ? Certainty.NOT_EXECUTED : Certainty.REJECTED;
    }
}
