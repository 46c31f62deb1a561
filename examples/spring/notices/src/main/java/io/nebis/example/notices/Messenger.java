// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

/** Sends a mail, a text message or a broker's message. */
public interface Messenger {
    /** Tells the customer of the order. */
    void send(String orderId);
}
