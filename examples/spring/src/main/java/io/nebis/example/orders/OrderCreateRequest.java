// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Positive;
import jakarta.validation.constraints.Size;

public record OrderCreateRequest(
        @Positive long userId,
        @NotBlank @Size(max = 32) String sku,
        @Positive @Max(1000) int quantity,
        @NotNull @Size(max = 100) String note) {
}
