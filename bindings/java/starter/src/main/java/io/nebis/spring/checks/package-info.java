// SPDX-License-Identifier: Apache-2.0
/** Internal. Finds the methods that cannot be protected, at start-up. */
package io.nebis.spring.checks;
