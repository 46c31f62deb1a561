// SPDX-License-Identifier: Apache-2.0
/** The values that the public API shares with the engine. */
package io.nebis.jni;
