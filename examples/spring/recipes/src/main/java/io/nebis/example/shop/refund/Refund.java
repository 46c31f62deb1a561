// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.refund;

import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.Positive;

/** One of an order's refunds. It gets its number when the customer asks for it. */
public record Refund(@NotBlank String number, @NotBlank String orderId, @Positive long cents) { }
