// SPDX-License-Identifier: Apache-2.0
/** Internal. Intercepts the protected methods, and runs their attempts. */
package io.nebis.spring.core;
