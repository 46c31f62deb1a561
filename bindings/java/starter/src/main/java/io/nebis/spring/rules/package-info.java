// SPDX-License-Identifier: Apache-2.0
/** Internal. How an attempt ends, as functions of plain values. */
package io.nebis.spring.rules;
