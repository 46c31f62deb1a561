// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

/** A payment provider that does not recognize repeats. */
public interface Bank {
    /** Charges the order's price. */
    void charge(String orderId);
}
