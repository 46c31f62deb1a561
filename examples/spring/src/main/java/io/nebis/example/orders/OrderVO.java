// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

public record OrderVO(long orderId, String sku, int quantity, long cents) {
}
