// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import jakarta.validation.constraints.NotBlank;

/** A product, and the provider's id of the card that pays for it. */
public record Cart(@NotBlank String sku, @NotBlank String cardId) { }
