// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

/**
 * An application event: the record is PROCESSING, and the global transaction is about to begin or to be joined. If a
 * listener throws, the method does not run.
 *
 * @param operation the method's {@code bizType}
 * @param traceId the record's primary key
 */
public record IdempotentBeforeTransaction(String operation, String traceId) { }
