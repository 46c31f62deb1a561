// SPDX-License-Identifier: Apache-2.0
/** Internal. What older defaults, older formats and undeclared effects change for a method. */
package io.nebis.spring.compat;
