// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.stock;

import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.Positive;

/** One product of an order. */
public record OrderLine(@NotBlank String id, @NotBlank String sku, @Positive int quantity) { }
