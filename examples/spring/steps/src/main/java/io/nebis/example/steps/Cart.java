// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

/** What a customer buys. */
public record Cart(String order, long cents) { }
