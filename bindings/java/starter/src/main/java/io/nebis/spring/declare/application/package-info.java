// SPDX-License-Identifier: Apache-2.0
/** Internal. The checks that need all methods, and the one error that lists every refusal. */
package io.nebis.spring.declare.application;
