// SPDX-License-Identifier: Apache-2.0
/**
 * Internal. Opens the engine. NebisSettings and its customizer are public API,
 * and auto-configurations keep their names.
 */
package io.nebis.spring.boot;
