// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/** A header of a request or response. */
public record Header(String name, String value) { }
