// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import java.util.Optional;

/** A bank that keeps each transfer under its reference. */
public interface Bank {
    /** A transfer that the bank has booked. */
    record Transfer(String number, int cents) { }

    /** Books a transfer. Its reply may be lost. */
    Transfer send(String reference, int cents);

    /** Looks a transfer up. */
    Optional<Transfer> find(String reference);
}
