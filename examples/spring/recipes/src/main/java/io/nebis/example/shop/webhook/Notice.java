// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.webhook;

/** The provider's notice about the payment of a top-up. Each delivery has a new {@code sentAt}. */
public record Notice(String paymentId, String status, String topUpId, long cents, long sentAt) { }
