// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

/** The mark on an open record. The order is that of nebis.h. */
public enum Mark {
    /** No write has become durable. */
    NONE,
    /** A write may be durable. */
    WRITE,
    /** The transaction that completes the request has committed. */
    COMPLETION
}
