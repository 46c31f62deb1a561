// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

public record PayResult(long paymentId, long orderId, long cents) {
}
