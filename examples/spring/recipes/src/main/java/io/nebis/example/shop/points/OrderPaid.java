// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.points;

/** The message that earns points. A producer that sends it again sets a new {@code sentAt}. */
public record OrderPaid(String orderId, String userId, long cents, long sentAt) { }
