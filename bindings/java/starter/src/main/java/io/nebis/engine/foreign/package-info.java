// SPDX-License-Identifier: Apache-2.0
/** Internal. Calls the C API with java.lang.foreign. */
package io.nebis.engine.foreign;
