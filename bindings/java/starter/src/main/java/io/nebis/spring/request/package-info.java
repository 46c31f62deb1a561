// SPDX-License-Identifier: Apache-2.0
/** Internal. Turns a call into the engine's request. */
package io.nebis.spring.request;
