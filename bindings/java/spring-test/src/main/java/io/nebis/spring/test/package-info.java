// SPDX-License-Identifier: Apache-2.0
/** The crash test for an application's protected methods. Start with {@link io.nebis.spring.test.CrashTest}. */
package io.nebis.spring.test;
