// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.spring.IdempotentException;

/** The failure of a listener that has given its message back, and has returned. Records hold this class's name. */
final class Nack extends IdempotentException {
    /** The C API parks a message that fails with this problem type. */
    static final String PROBLEM = "nacked";

    private static final long serialVersionUID = 1L;

    private final boolean requeues;

    Nack(boolean requeues) {
        super(PROBLEM, "the listener has given its message back to the broker", 0, null, null);
        this.requeues = requeues;
    }

    /** Returns false if the listener has refused the message, which is no sign of an outage. */
    boolean requeues() {
        return requeues;
    }
}
