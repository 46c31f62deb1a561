// SPDX-License-Identifier: Apache-2.0
/** The public API of the Spring Boot starter. It stays compatible; see docs/operate/upgrade.md. */
package io.nebis.spring;
