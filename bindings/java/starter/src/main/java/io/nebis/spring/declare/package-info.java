// SPDX-License-Identifier: Apache-2.0
/** Internal. Makes the description of a method at the start, and refuses one that cannot be protected. */
package io.nebis.spring.declare;
