// SPDX-License-Identifier: Apache-2.0
/** Internal. Wraps the C API. Only Attempt, Certainty, Header and Response are public API. */
package io.nebis.jni;
