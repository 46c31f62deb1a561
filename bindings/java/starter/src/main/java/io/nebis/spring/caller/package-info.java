// SPDX-License-Identifier: Apache-2.0
/** Internal. Finds the user and the tenant of a call. */
package io.nebis.spring.caller;
