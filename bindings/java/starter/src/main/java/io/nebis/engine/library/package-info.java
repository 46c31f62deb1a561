// SPDX-License-Identifier: Apache-2.0
/** Internal. Finds and loads the native library. */
package io.nebis.engine.library;
