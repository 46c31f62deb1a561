// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

/** An order with the price at which it was placed. */
public record Order(String id, long cents) { }
