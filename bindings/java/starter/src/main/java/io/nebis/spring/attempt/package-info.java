// SPDX-License-Identifier: Apache-2.0
/** Internal. Claims a key, runs the method, and collects what decides its result. */
package io.nebis.spring.attempt;
