// SPDX-License-Identifier: Apache-2.0
/** The public API of the Spring Boot starter. It stays compatible; see docs/compatibility.md. */
package io.nebis.spring;
