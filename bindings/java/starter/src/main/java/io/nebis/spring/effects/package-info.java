// SPDX-License-Identifier: Apache-2.0
/** Internal. The contract of a method that declares its effects, and the watch of its writes. */
package io.nebis.spring.effects;
