// SPDX-License-Identifier: Apache-2.0
/** Internal. Intercepts the protected methods, and connects the other packages. */
package io.nebis.spring.core;
