// SPDX-License-Identifier: Apache-2.0
/** Internal. Helpers that every other package may use. */
package io.nebis.spring.support;
