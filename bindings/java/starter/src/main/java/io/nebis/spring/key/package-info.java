// SPDX-License-Identifier: Apache-2.0
/** Internal. Computes keys, and reads parameters and headers. */
package io.nebis.spring.key;
