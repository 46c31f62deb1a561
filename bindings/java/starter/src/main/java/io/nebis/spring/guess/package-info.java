// SPDX-License-Identifier: Apache-2.0
/** Internal. Guesses from names what a method did. Methods that declare their effects do not use it. */
package io.nebis.spring.guess;
