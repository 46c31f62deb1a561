// SPDX-License-Identifier: Apache-2.0
/** Internal. A step's declaration, arguments, call and replay. */
package io.nebis.spring.steps;
