// SPDX-License-Identifier: Apache-2.0
/** Internal. What a protected method is, and how its values and exceptions are stored. */
package io.nebis.spring.method;
