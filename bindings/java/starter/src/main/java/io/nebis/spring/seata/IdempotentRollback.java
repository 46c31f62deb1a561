// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

/**
 * An application event: an attempt has ended without an effect. An outcome that recovery finds has no event.
 *
 * @param operation the method's {@code bizType}
 * @param traceId the record's primary key
 * @param xid Seata's id of the transaction; null if none could be begun
 * @param cause the exception that ended the attempt; null if the method itself returned
 */
public record IdempotentRollback(String operation, String traceId, String xid, Throwable cause) { }
