// SPDX-License-Identifier: Apache-2.0
/** Internal. The watch of an attempt's writes and outside effects. */
package io.nebis.spring.watch.effects;
