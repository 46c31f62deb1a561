// SPDX-License-Identifier: Apache-2.0
/** Internal. The adapter for WebFlux. CurrentExchange is public API. */
package io.nebis.spring.reactive;
