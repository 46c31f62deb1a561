// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

import jakarta.validation.constraints.Positive;

public record PayRequest(@Positive long orderId, @Positive long userId) {
}
