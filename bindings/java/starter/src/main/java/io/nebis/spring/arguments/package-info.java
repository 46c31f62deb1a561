// SPDX-License-Identifier: Apache-2.0
/** Internal. Hashes a call's arguments, and follows a method's changes to them. */
package io.nebis.spring.arguments;
