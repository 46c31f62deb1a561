// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/**
 * One run of a handler.
 *
 * @param key the idempotency key; never log it
 * @param transactionId the id from a configured coordinator, or empty
 * @param fencingToken grows with each attempt; 0 if the handler runs without a record
 * @param number starts at 1
 */
public record Attempt(String key, String traceId, String transactionId, long fencingToken, int number) {
    @Override
    public String toString() {
        return "Attempt[number=" + number + ", fencingToken=" + fencingToken + "]";
    }
}
