// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.form;

import jakarta.validation.constraints.NotBlank;

/** What the user has typed. */
public record AddressForm(@NotBlank String street) { }
