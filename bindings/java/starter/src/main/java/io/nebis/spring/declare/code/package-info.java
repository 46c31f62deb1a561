// SPDX-License-Identifier: Apache-2.0
/** Internal. Reads the application's byte code. */
package io.nebis.spring.declare.code;
