// SPDX-License-Identifier: Apache-2.0
/** Internal. Turns a method's values and exceptions into stored responses, and back. */
package io.nebis.spring.value;
