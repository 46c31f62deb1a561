// SPDX-License-Identifier: Apache-2.0
/** Internal. Shows the calls of the application's HTTP clients to the attempt that makes them. */
package io.nebis.spring.calls;
