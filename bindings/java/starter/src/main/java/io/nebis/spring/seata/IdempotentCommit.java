// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

/**
 * An application event: an attempt's global transaction has committed. An outcome that recovery finds has no event.
 *
 * @param operation the method's {@code bizType}
 * @param traceId the record's primary key
 * @param xid Seata's id of the transaction
 */
public record IdempotentCommit(String operation, String traceId, String xid) { }
